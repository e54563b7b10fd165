require('./assert-built.cjs');
module.exports = require('../dist/cjs/lib/postgres/index.js');
