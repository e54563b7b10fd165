require('./assert-built.cjs');
module.exports = require('../dist/cjs/lib/opentelemetry/index.js');
