/** An install from git has no `dist` if its scripts did not run. The files of this folder then say what to do. */
try {
  require('../dist/cjs/package.json');
} catch {
  throw new Error(
    'Tenure is not built: it was installed from git without running its `prepare` script. ' +
      'Run `npm pack` in a clone of Tenure, and install the tarball that it writes.',
  );
}
