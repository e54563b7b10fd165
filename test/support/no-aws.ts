/** Imported first by the test configuration and by every script that is meant to stay on this machine. */
import { isolateFromAws } from '../../lib/local/engine/isolate-from-aws.js';

isolateFromAws();
