/** Prints templates-0.1.json. In a built clone of that release, run: npx tsx <path of this file> */
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { APPS, synthesize } from './apps.js';

const cdk = createRequire(resolve('package.json'))('aws-cdk-lib');
const cloud = await import(pathToFileURL(resolve('dist/lib/cloud/index.js')).href);
const templates = Object.entries(APPS).map(([name, define]) => [name, synthesize(cdk, cloud, define)]);
console.log(JSON.stringify(Object.fromEntries(templates), undefined, 2));
