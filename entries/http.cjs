require('./assert-built.cjs');
module.exports = require('../dist/cjs/lib/http/index.js');
