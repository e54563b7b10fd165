/** In a user's project: a named import, which Node resolves before it runs any code. */
import { Election } from 'tenure';

console.log(typeof Election);
