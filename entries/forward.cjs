require('./assert-built.cjs');
module.exports = require('../dist/cjs/lib/forward/index.js');
