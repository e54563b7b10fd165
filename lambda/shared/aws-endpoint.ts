/** Resolves the endpoints of AWS services from the Region and the environment. */

/** The names of one service. */
export interface Service {
  /** The endpoint prefix and signing name. */
  readonly name: 'dynamodb' | 'sqs' | 'events';
  /** The suffix of `AWS_ENDPOINT_URL_...`. */
  readonly variable: 'DYNAMODB' | 'SQS' | 'EVENTBRIDGE';
}

/** The AWS partitions: the prefix of their Regions, and their IPv4 and dual-stack domains. */
const PARTITIONS: readonly (readonly [regions: RegExp, domain: string, dualStack: string])[] = [
  [/^cn-/, 'amazonaws.com.cn', 'api.amazonwebservices.com.cn'],
  [/^us-iso-/, 'c2s.ic.gov', 'api.aws.ic.gov'],
  [/^us-isob-/, 'sc2s.sgov.gov', 'api.aws.scloud'],
  [/^us-isof-/, 'csp.hci.ic.gov', 'api.aws.hci.ic.gov'],
  [/^eu-isoe-/, 'cloud.adc-e.uk', 'api.cloud-aws.adc-e.uk'],
  [/^eusc-/, 'amazonaws.eu', 'api.amazonwebservices.eu'],
  [/^/, 'amazonaws.com', 'api.aws'],
];

/**
 * Returns `AWS_ENDPOINT_URL_<service>` or `AWS_ENDPOINT_URL` if set. Otherwise derives the endpoint from `AWS_REGION`,
 * `AWS_USE_FIPS_ENDPOINT` and `AWS_USE_DUALSTACK_ENDPOINT`.
 * @throws Error if the Region is missing, or if a custom endpoint is combined with FIPS or dual-stack
 */
export function endpointOf({ name, variable }: Service, env = process.env): { region: string; url: URL } {
  const region = env.AWS_REGION;
  if (!region) throw new Error('Region is missing: Lambda sets AWS_REGION for each function.');
  const [isFips, isDual] = ['FIPS', 'DUALSTACK'].map((what) => env[`AWS_USE_${what}_ENDPOINT`] === 'true');
  const own = env[`AWS_ENDPOINT_URL_${variable}`] || env.AWS_ENDPOINT_URL;
  if (own && (isFips || isDual)) {
    throw new Error(
      `The endpoint ${own} is used as it is: unset AWS_USE_FIPS_ENDPOINT and AWS_USE_DUALSTACK_ENDPOINT, or unset it.`,
    );
  }
  if (own) return { region, url: new URL(own) };
  const [, domain, dualStack] = PARTITIONS.find(([regions]) => regions.test(region))!;
  // GovCloud's standard endpoints are already FIPS endpoints. Except for EventBridge, that does not hold for
  // dual-stack.
  const isUsual = region.startsWith('us-gov-') && (!isDual || name === 'events');
  return {
    region,
    url: new URL(`https://${name}${isFips && !isUsual ? '-fips' : ''}.${region}.${isDual ? dualStack : domain}`),
  };
}
