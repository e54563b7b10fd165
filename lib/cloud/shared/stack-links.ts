/** Finds out, before CDK does, which stacks will depend on which. */
import { CfnElement, DefaultTokenResolver, Reference, Stack, StringConcat, Tokenization } from 'aws-cdk-lib/core';
import { Dependable, type IConstruct } from 'constructs';
import { constructsOf } from './after-aspects.js';
import { templateOf } from './cdk-internals.js';

/** The first construct refers to the second, or depends on it. */
export type Link = readonly [from: IConstruct, to: IConstruct];

class ReferenceFinder extends DefaultTokenResolver {
  readonly targets = new Set<IConstruct>();

  override resolveToken(...[token, context, postProcessor]: Parameters<DefaultTokenResolver['resolveToken']>): unknown {
    if (Reference.isReference(token)) this.targets.add(token.target);
    return super.resolveToken(token, context, postProcessor);
  }
}

/** All constructs that this one refers to. It is resolved, as CDK is about to, so call this only in `afterAspects()`. */
export function allReferencesOf(construct: IConstruct): IConstruct[] {
  if (!CfnElement.isCfnElement(construct)) return [];
  const resolver = new ReferenceFinder(new StringConcat());
  Tokenization.resolve(templateOf(construct), { scope: construct, resolver, preparing: true });
  return [...resolver.targets];
}

/** The links that start in a stage. */
export function linksOf(stage: IConstruct, referencesOf: (construct: IConstruct) => IConstruct[]): Link[] {
  const readable = (construct: IConstruct) => {
    try {
      return referencesOf(construct);
    } catch {
      return []; // CDK resolves the element again, and reports the error with its own context
    }
  };
  return constructsOf(stage).flatMap((construct) => {
    const targets = [
      ...readable(construct),
      ...(Stack.isStack(construct) ? construct.dependencies : []),
      ...construct.node.dependencies.flatMap((dependency) => Dependable.of(dependency).dependencyRoots),
    ];
    const isInStack = ({ node }: IConstruct) => node.scopes.some(Stack.isStack);
    return targets.map((target): Link => [construct, target]).filter((link) => link.every(isInStack));
  });
}

/** A nested stack is deployed with its outermost parent. */
export const deployedWith = ({ node }: IConstruct): Stack =>
  node.scopes.findLast((scope): scope is Stack => Stack.isStack(scope) && !scope.nested)!;

/** Whether stacks with these links would depend on each other. */
export function hasCycle(links: readonly Link[]): boolean {
  let left = links.map((link) => link.map(deployedWith)).filter(([from, to]) => from !== to);
  for (;;) {
    const waiting = new Set(left.map(([from]) => from));
    const blocked = left.filter(([, to]) => waiting.has(to));
    if (blocked.length === left.length) return left.length > 0;
    left = blocked;
  }
}

/**
 * Whether a new resource in the stack of `from` can refer to `to` without a cycle. Unlike {@link hasCycle}, it also
 * considers the nested stacks of one parent, which depend on each other as wholes.
 */
export function mayReferTo(links: readonly Link[], from: IConstruct, to: IConstruct): boolean {
  const stacksOf = ({ node }: IConstruct) => node.scopes.filter(Stack.isStack);
  const shared = stacksOf(from).filter((stack) => stacksOf(to).includes(stack));
  const unitOf = (construct: IConstruct) => stacksOf(construct).find((stack) => !shared.includes(stack)) ?? construct;
  if (!Stack.isStack(unitOf(from))) return true; // nothing depends on the new resource
  const linksFrom = Map.groupBy(links, ([source]) => unitOf(source));
  const reached = new Set([unitOf(to)]);
  for (const unit of reached) for (const [, target] of linksFrom.get(unit) ?? []) reached.add(unitOf(target));
  // A resource of the parent may depend on the nested stack in ways that no link shows, so the parent takes the reference.
  return Stack.isStack(unitOf(to)) && !reached.has(unitOf(from));
}
