/** Keeps the process from reaching AWS. The test configuration and all local scripts import this first. */
import { isolateFromAws } from '../../lib/local/engine/isolate-from-aws.js';

isolateFromAws();
