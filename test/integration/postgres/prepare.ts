/** Installs and builds what the suite needs before its tests, so that this happens once, and under no test's timeout. */
import '../../support/no-aws.js';
import { buildRelease } from '../../compat/builds.js';
import { commitOf, FENCING_RELEASES } from '../../compat/release-table.js';
import { installOrms } from './install-orms.js';

await installOrms();
for (const release of FENCING_RELEASES) await buildRelease(commitOf(release));
