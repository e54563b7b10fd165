/** The snapshot worker for the ledger state machine of the tests. */
import { runSnapshotThread } from '../../../lib/cell/snapshot/thread.js';
import { ledger } from '../../support/simulation/cell/ledger.js';

await runSnapshotThread(ledger);
