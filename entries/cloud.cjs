require('./assert-built.cjs');
module.exports = require('../dist/cjs/lib/cloud/index.js');
