/** Runs before each test file: an `InternalError` fails the test during which it occurs. */
import { afterAll, beforeEach, expect } from 'vitest';
import { collectInternalErrors, takeInternalErrors } from './internal-errors.js';

const check = () => expect(takeInternalErrors(), 'unexpected InternalError').toEqual([]);

collectInternalErrors();
beforeEach(({ onTestFinished }) => onTestFinished(check));
afterAll(check);
