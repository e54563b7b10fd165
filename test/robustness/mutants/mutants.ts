/**
 * Known-bad variants of the shipping code (and of the simulated table, where the variant is of a condition): each one
 * place changed, in a build of its own. Each must be killed: by seeds, by a directed scenario where it is rare, or on a
 * real engine where it is about expressions. Numbers that are missing belonged to mistakes that the code of today has no
 * place for.
 *
 * One mistake has no variant: a turn of the gate that is kept for a pause between two tries. The simulated table lets all
 * requests in at once, and the code has no pause inside a turn: `call()` takes a turn anew for each try, and what pauses is
 * outside of it.
 */

import { CANDIDATE_MUTANTS } from './candidate.js';
import { CELL_MUTANTS } from './cell.js';
import { UPKEEP_MUTANTS } from './cell-maintenance.js';
import { CLUSTER_MUTANTS } from './cluster.js';
import { GUARDIAN_MUTANTS } from './guardian.js';
import { HOLDER_MUTANTS } from './holder.js';
import type { Mutant } from './mutant.js';
import { PEERS_MUTANTS } from './peers.js';
import { RECIPE_MUTANTS } from './recipes.js';
import { SESSION_MUTANTS } from './sessions.js';
import { TABLE_MUTANTS } from './table.js';
import { WORKFORCE_MUTANTS } from './workforce.js';

export type { Mutant } from './mutant.js';

export const MUTANTS: readonly Mutant[] = [
  ...TABLE_MUTANTS,
  ...HOLDER_MUTANTS,
  ...CANDIDATE_MUTANTS,
  ...GUARDIAN_MUTANTS,
  ...CLUSTER_MUTANTS,
  ...PEERS_MUTANTS,
  ...WORKFORCE_MUTANTS,
  ...RECIPE_MUTANTS,
  ...CELL_MUTANTS,
  ...SESSION_MUTANTS,
  ...UPKEEP_MUTANTS,
].sort((a, b) => a.number - b.number);
