/** The program of the thread that makes a snapshot of the tests' own machine. */
import { runSnapshotThread } from '../../../lib/cell/snapshot/thread.js';
import { ledger } from '../../support/simulation/cell/ledger.js';

await runSnapshotThread(ledger);
