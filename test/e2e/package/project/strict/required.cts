/** A CommonJS file sees the same types as an ES module: `consumer.ts` takes this election. Compiled, never run. */
import tenure = require('tenure');

export = new tenure.Election({ name: 'billing', tableName: 'tenure' });
