/** Keeps the work from AWS where an endpoint variable cannot: the SQS client prefers the host of a queue's URL. */

const AWS_HOST = /\.(amazonaws\.com(\.cn)?|api\.aws|on\.aws)\.?$/i;

type Lookup = (hostname: string, ...rest: unknown[]) => void;

/** Wraps `dns.lookup()`, so that it fails for the names of AWS without asking a resolver. */
export function refusingAws(lookup: Lookup): Lookup {
  return new Proxy(lookup, {
    apply(target, self, args: Parameters<Lookup>) {
      if (!AWS_HOST.test(args[0])) return Reflect.apply(target, self, args);
      const error = new Error(`tenure dev never contacts AWS, so it refused a connection to ${args[0]}.`);
      process.nextTick(args.at(-1) as (error: Error) => void, error);
    },
  });
}
