/** The tutorial's modules in a team's repository. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { read } from '../../support/markdown.js';
import type { Project } from './project.js';

export async function repository(project: Project): Promise<void> {
  const { report } = project;
  const ignored =
    await project.run(`git init -q -b main ../repository && cp -r modules ../repository && cd ../repository
    printf '*.zip\\n.*\\n' > .gitignore
    touch modules/tenure-locks/mine.zip
    git ls-files --others --ignored --exclude-standard modules`);
  report.equal(
    "git ignores the user's archive, and none of Tenure's files",
    ignored.trim(),
    'modules/tenure-locks/mine.zip',
  );

  const textOf = (path: string): string => readFileSync(join(project.folder, 'modules', path), 'utf8');
  const { version } = JSON.parse(read('package.json'));
  report.check('a folder names its release', textOf('tenure-locks/README.md').includes(`Tenure ${version} `));
  const noticesIn = (module: string): string[] =>
    ['.', 'node_modules/hono', 'node_modules/croner'].filter((folder) =>
      textOf(`${module}/TENURE-LICENSES.txt`).includes(read(`${folder}/LICENSE`).replaceAll('\r', '').trim()),
    );
  report.check("the lease API's folder has Hono's licence", noticesIn('tenure-locks').includes('node_modules/hono'));
  report.equal("a job's has only those that it bundles", noticesIn('tenure-job'), ['.', 'node_modules/croner']);
}
