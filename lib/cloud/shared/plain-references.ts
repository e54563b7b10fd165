/** Finds the references that can be seen without evaluating a lazy value, so that it is safe before the aspects have run. */
import { CfnOutput, type IInspectable, Reference, Tokenization, TreeInspector } from 'aws-cdk-lib/core';
import type { IConstruct } from 'constructs';

/** Some of the constructs that a value refers to. Default: the construct's own properties. */
export function plainReferencesOf(construct: IConstruct, value: unknown = propertiesOf(construct)): IConstruct[] {
  const targets: IConstruct[] = [];
  const record = (...tokens: unknown[]) => {
    targets.push(...tokens.filter((token) => Reference.isReference(token)).map(({ target }) => target));
    return '';
  };
  Tokenization.resolve(value, {
    scope: construct,
    resolver: {
      resolveToken: (token) => record(token),
      resolveString: ({ tokens }) => record(...tokens),
      resolveList: (list) => record(Tokenization.reverseList(list)),
    },
  });
  return targets;
}

function propertiesOf(construct: IConstruct): unknown {
  if (construct instanceof CfnOutput) return construct.value;
  const inspector = new TreeInspector();
  (construct as Partial<IInspectable>).inspect?.(inspector);
  return inspector.attributes['aws:cdk:cloudformation:props'];
}
