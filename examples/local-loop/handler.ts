/** Stands for your own function. */
export { handler } from '../lambda.js';
