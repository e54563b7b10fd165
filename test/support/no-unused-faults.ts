/** Runs before each test file: a fault that has never happened fails the test that has set it. */
import { aroundEach } from 'vitest';
import { checkingFaults } from './required-faults.js';

// `onTestFinished()` cannot tell a helper which of several concurrent tests has called it.
aroundEach((runTest) => checkingFaults(runTest));
