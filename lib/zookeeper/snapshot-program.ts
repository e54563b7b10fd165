/** The program of the thread that makes a snapshot of ZooKeeper's tree. */
import { runSnapshotThread } from '../cell/snapshot/thread.js';
import { zookeeper } from './machine/machine.js';

await runSnapshotThread(zookeeper);
