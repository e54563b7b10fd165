/** The profiles in the user's AWS configuration, and `--profile`. */
import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { show } from '../base/errors.js';
import { overrideVariable } from '../local/process/environment.js';
import { usage } from './failure.js';

const KEY_VARIABLES = ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_SESSION_TOKEN'];

/** The section headers that define a profile. The config file has other sections too, such as `[sso-session name]`. */
const CONFIG_HEADER = /^\s*\[\s*(?:profile\s+["']?([^\]"'\s]+)["']?|(default))\s*\]/gm;
const CREDENTIALS_HEADER = /^\s*\[\s*([^\]]+?)\s*\]/gm;
const SETTING = /^(\w+)[ \t]*=[ \t]*([^\s#;]\S*)/gm;

/**
 * Makes every AWS client of this process use the profile. It sets AWS_PROFILE, because a client's `profile` option does
 * not reach all settings, such as `endpoint_url`.
 * @throws Failure if there is no such profile. The SDK would go on to the instance's role, which is right only for
 * `default` and for the profile that the environment has chosen anyway
 */
export function useProfile(name: string): void {
  const known = profileNames();
  const { config, credentials } = awsFiles();
  if (!known.includes(name)) {
    // The SDK reads these files itself, so decoding them here would not help.
    const utf16 = [config, credentials].find((file) => textOf(file).includes('\0'));
    if (utf16 !== undefined) throw usage(`${utf16} is in UTF-16, which the AWS SDK cannot read. Save it as UTF-8.`);
    const isDefault = name === 'default' && !process.env.AWS_ACCESS_KEY_ID; // a profile would displace those keys
    if (!isDefault && name !== process.env.AWS_PROFILE) {
      const choice = known.length > 0 ? `The profiles are: ${known.join(', ')}.` : 'Create it with `aws configure`.';
      throw usage(`There is no AWS profile ${show(name)} in ${config} or ${credentials}. ${choice}`);
    }
  }
  overrideVariable('AWS_PROFILE', name);
  // The profile wins over keys in the environment, but the SDK would print a warning. A role may use them as its source.
  const needsKeys = /^\s*credential_source\s*=\s*Environment/m.test(`${textOf(config)}\n${textOf(credentials)}`);
  if (!needsKeys) for (const variable of KEY_VARIABLES) overrideVariable(variable, undefined);
}

/** The profiles that the config file and the credentials file define, sorted. */
export function profileNames(): string[] {
  const { config, credentials } = awsFiles();
  const headers = [...textOf(config).matchAll(CONFIG_HEADER), ...textOf(credentials).matchAll(CREDENTIALS_HEADER)];
  return [...new Set(headers.map(([, name, isDefault]) => (name ?? isDefault)!))].sort();
}

/** The settings of a profile, without nested ones. Those of the credentials file win, as in the SDK. */
export function profileSettings(name: string): Map<string, string> {
  const { config, credentials } = awsFiles();
  const sectionsOf = (file: string, header: RegExp) =>
    textOf(file)
      .split(/^(?=[ \t]*\[)/m)
      .filter((section) => [...section.matchAll(header)].some(([, named, isDefault]) => (named ?? isDefault) === name));
  const text = [...sectionsOf(config, CONFIG_HEADER), ...sectionsOf(credentials, CREDENTIALS_HEADER)].join('\n');
  return new Map([...text.matchAll(SETTING)].map(([, key, value]) => [key!, value!]));
}

function awsFiles(): { config: string; credentials: string } {
  const pathOf = (variable: string, name: string) =>
    (process.env[variable] || `~/.aws/${name}`).replace(/^~\/(.*)/, (_, path) => join(homedir(), path));
  return {
    config: pathOf('AWS_CONFIG_FILE', 'config'),
    credentials: pathOf('AWS_SHARED_CREDENTIALS_FILE', 'credentials'),
  };
}

function textOf(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}
