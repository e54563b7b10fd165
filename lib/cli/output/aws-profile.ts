/** Whether the AWS profile that was asked for is there: the SDK says of a missing one that there are no credentials, or no Region. */
import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

type Environment = Readonly<Record<string, string | undefined>>;

/** The value of AWS_PROFILE, if no AWS configuration file defines that profile. */
export function unknownProfile(env: Environment = process.env): string | undefined {
  const profile = env.AWS_PROFILE;
  if (!profile) return undefined;
  const files = [
    env.AWS_CONFIG_FILE || join(homedir(), '.aws', 'config'),
    env.AWS_SHARED_CREDENTIALS_FILE || join(homedir(), '.aws', 'credentials'),
  ];
  return files.some((file) => profilesIn(file).includes(profile)) ? undefined : profile;
}

/** The names in a file's section headers: `[name]` or `[profile name]`. */
function profilesIn(file: string): string[] {
  try {
    const heads = readFileSync(file, 'utf8').matchAll(/^\s*\[\s*(?:profile\s+)?["']?([^\]"']+?)["']?\s*\]/gm);
    return Array.from(heads, ([, name]) => name!);
  } catch {
    return [];
  }
}
