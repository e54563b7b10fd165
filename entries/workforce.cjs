require('./assert-built.cjs');
module.exports = require('../dist/cjs/lib/workforce/index.js');
