/** Installs and builds what the suite needs before its tests, so that this happens once, and under no test's timeout. */
import '../../support/no-aws.js';
import { buildLastRelease } from '../../compat/release-table.js';
import { installOrms } from './install-orms.js';

await installOrms();
await buildLastRelease();
