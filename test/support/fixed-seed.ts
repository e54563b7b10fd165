/** Runs before each test file. `TENURE_SEED` also fixes the properties that name no seed of their own. */
import { configureGlobal } from 'fast-check';

if (process.env.TENURE_SEED !== undefined) configureGlobal({ seed: Number(process.env.TENURE_SEED) });
