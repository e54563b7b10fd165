/** The console's charting libraries, reduced to what its page uses. */
import { copyFileSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/** Writes scripts that define the same globals as the libraries' own, with their licences. */
export async function writeCharts(dist) {
  const page = join(ROOT, 'lib/console/public');
  const code = readdirSync(page).map((file) => (file.endsWith('.js') ? readFileSync(join(page, file), 'utf8') : ''));
  const folder = join(dist, 'lib/console/vendor');
  const write = async (library, global, name) => {
    const used = code.join('\n').matchAll(new RegExp(`\\b${global}\\.(\\w+)`, 'g'));
    const names = [...new Set([...used].map(([, one]) => one))].sort();
    await build({
      stdin: { contents: `export { ${names} } from '${library}'`, resolveDir: ROOT },
      bundle: true,
      minify: true,
      format: 'iife',
      globalName: global,
      target: 'es2022',
      logLevel: 'warning',
      outfile: join(folder, `${name}.min.js`),
    });
    copyFileSync(join(ROOT, 'node_modules', library, 'LICENSE'), join(folder, `${name.split('.')[0]}.LICENSE`));
  };
  await write('d3', 'd3', 'd3');
  await write('@observablehq/plot', 'Plot', 'plot.umd');
}
