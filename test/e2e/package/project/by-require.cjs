/** In a user's project: the CommonJS copy. */
const { Election } = require('tenure');

console.log(typeof Election);
