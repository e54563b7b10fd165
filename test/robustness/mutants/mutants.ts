/**
 * All mutants of the shipping code. A mutant of a write's condition patches the simulated table instead. Missing
 * numbers belonged to bugs that the code no longer has a place for.
 */

import { BACKUP_MUTANTS } from './backup.js';
import { BROKEN_HOST_MUTANTS } from './broken-hosts.js';
import { CANDIDATE_MUTANTS } from './candidate.js';
import { CELL_MUTANTS } from './cell.js';
import { MAINTENANCE_MUTANTS } from './cell-maintenance.js';
import { CHECKPOINT_MUTANTS } from './checkpoint.js';
import { CLUSTER_MUTANTS } from './cluster.js';
import { CONTAINER_MUTANTS } from './container.js';
import { ETCD_MUTANTS } from './etcd.js';
import { FIRING_MUTANTS } from './firings.js';
import { FORWARD_MUTANTS } from './forward.js';
import { FORWARDING_MUTANTS } from './forwarding.js';
import { GROUP_COMMIT_MUTANTS } from './group-commit.js';
import { GUARDIAN_MUTANTS } from './guardian.js';
import { GUARDIAN_CODE_MUTANTS } from './guardian-code.js';
import { HOLDER_MUTANTS } from './holder.js';
import { MEMBER_GUARDIAN_MUTANTS } from './member-guardians.js';
import type { Mutant } from './mutant.js';
import { ONCE_MUTANTS } from './once.js';
import { PARTIAL_OUTAGE_MUTANTS } from './partial-outage.js';
import { PAUSE_MUTANTS } from './pause.js';
import { PEERS_MUTANTS } from './peers.js';
import { POSTGRES_MUTANTS } from './postgres.js';
import { PROOF_MUTANTS } from './proof.js';
import { RECIPE_MUTANTS } from './recipes.js';
import { REGISTRY_MUTANTS } from './registry.js';
import { RELAY_MUTANTS } from './relay.js';
import { SESSION_MUTANTS } from './sessions.js';
import { SHARD_MUTANTS } from './shards.js';
import { SLOW_MUTANTS } from './slow.js';
import { SNAPSHOT_MUTANTS } from './snapshots.js';
import { TABLE_MUTANTS } from './table.js';
import { TASK_FAILURE_MUTANTS } from './task-failures.js';
import { TASK_ORDER_MUTANTS } from './task-order.js';
import { TASK_OUTCOME_MUTANTS } from './task-outcomes.js';
import { WORKFORCE_MUTANTS } from './workforce.js';

export type { Mutant } from './mutant.js';

export const MUTANTS: readonly Mutant[] = [
  ...TABLE_MUTANTS,
  ...HOLDER_MUTANTS,
  ...CANDIDATE_MUTANTS,
  ...BROKEN_HOST_MUTANTS,
  ...GUARDIAN_MUTANTS,
  ...GUARDIAN_CODE_MUTANTS,
  ...BACKUP_MUTANTS,
  ...CHECKPOINT_MUTANTS,
  ...GROUP_COMMIT_MUTANTS,
  ...PAUSE_MUTANTS,
  ...PROOF_MUTANTS,
  ...SLOW_MUTANTS,
  ...CLUSTER_MUTANTS,
  ...MEMBER_GUARDIAN_MUTANTS,
  ...PEERS_MUTANTS,
  ...WORKFORCE_MUTANTS,
  ...SHARD_MUTANTS,
  ...TASK_FAILURE_MUTANTS,
  ...TASK_OUTCOME_MUTANTS,
  ...TASK_ORDER_MUTANTS,
  ...RECIPE_MUTANTS,
  ...ONCE_MUTANTS,
  ...CONTAINER_MUTANTS,
  ...FIRING_MUTANTS,
  ...POSTGRES_MUTANTS,
  ...FORWARD_MUTANTS,
  ...CELL_MUTANTS,
  ...FORWARDING_MUTANTS,
  ...RELAY_MUTANTS,
  ...SNAPSHOT_MUTANTS,
  ...SESSION_MUTANTS,
  ...MAINTENANCE_MUTANTS,
  ...ETCD_MUTANTS,
  ...REGISTRY_MUTANTS,
  ...PARTIAL_OUTAGE_MUTANTS,
].sort((a, b) => a.number - b.number);

/** The mutants of the gate: at least one for each part, and for each way of exposing a bug. */
export const FIXED = [1, 10, 31, 66, 90, 198, 222, 261, 278, 312, 316, 353, 415, 448, 504, 530, 624, 705];
