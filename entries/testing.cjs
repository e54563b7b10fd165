require('./assert-built.cjs');
module.exports = require('../dist/cjs/lib/testing/index.js');
