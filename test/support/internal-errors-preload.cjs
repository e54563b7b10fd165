// Appends each `InternalError` of this process to a file. See internal-errors.ts.
const { subscribe } = require('node:diagnostics_channel');
const { appendFileSync } = require('node:fs');

subscribe('tenure:internal-error', ({ message, cause }) => {
  const file = process.env.INTERNAL_ERRORS_FILE;
  try {
    if (file) appendFileSync(file, `${JSON.stringify(`${message}\n${cause?.stack}`)}\n`);
  } catch {
    // The run that this process belongs to is over.
  }
});
