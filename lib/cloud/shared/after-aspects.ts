/**
 * Runs a step when all aspects of a stage have run. CDK keeps the first result of a lazy value, so a resource that is
 * resolved any earlier loses what the remaining aspects add to it.
 *
 * CDK has no such hook, and a validation is too late for a step that adds references or dependencies. Priorities only order
 * the aspects of one construct. CDK visits the tree in order, however, and starts again if an aspect has changed it. So the
 * steps run when it reaches a marker at the end of a tree that has not changed since the marker was added.
 */
import { Aspects, FeatureFlags, Stack, Stage } from 'aws-cdk-lib/core';
import { ASPECT_STABILIZATION } from 'aws-cdk-lib/cx-api';
import { Construct, type IConstruct } from 'constructs';
import { processWide } from '../../base/process-wide.js';

/** The steps of each stage that is being visited. They share their markers, because CDK allows only 100 passes. */
const PENDING = processWide('after-aspects', () => new WeakMap<IConstruct, (() => void)[]>());

/** Each marker has a path of its own, because CDK remembers the visited paths. */
const MARKERS = processWide('after-aspects-markers', () => ({ count: 0 }));

/** The app or stage whose synthesis includes `construct`. */
export const stageOf = (construct: IConstruct): IConstruct => Stage.of(construct) ?? construct.node.root;

/** The constructs of a stage, in the order of CDK's visits. A stage inside it is synthesised separately. */
export function constructsOf(stage: IConstruct): IConstruct[] {
  return [stage, ...stage.node.children.filter((child) => !Stage.isStage(child)).flatMap(constructsOf)];
}

/** Whether CDK visits the tree only once, whatever the aspects add to it. */
const isSinglePass = (construct: IConstruct): boolean =>
  FeatureFlags.of(construct).isEnabled(ASPECT_STABILIZATION) === false;

/** Runs a step before any aspect visits the children of `own`, and early enough for aspects to visit what it adds. */
export function beforeAspects(own: IConstruct, step: () => void): void {
  onFirstVisit(isSinglePass(own) ? stageOf(own) : own, step);
}

/**
 * Aspects still visit the constructs that `step` adds.
 * @param own a construct of Tenure's, ideally without children. Once an aspect of the default priority has visited a
 * construct, CDK refuses the mutating ones that a user's aspect adds to it
 */
export function afterAspects(own: IConstruct, step: () => void): void {
  const stage = stageOf(own);
  onFirstVisit(own, () => {
    const isWaiting = PENDING.has(stage);
    PENDING.set(stage, [...(PENDING.get(stage) ?? []), step]);
    if (!isWaiting) whenSettled(stage, () => runSteps(stage));
  });
}

function runSteps(stage: IConstruct): void {
  const steps = PENDING.get(stage)!;
  PENDING.delete(stage);
  for (const step of steps) step();
}

function whenSettled(stage: IConstruct, run: () => void): void {
  const before = constructsOf(stage);
  const last = before.at(-1)!;
  // An aspect may remove the last construct, so its stack is safer. But a single pass may miss a new child of that stack.
  const scope = isSinglePass(stage)
    ? last
    : (before.find((one) => Stack.isStack(one) && last.node.scopes.includes(one)) ?? last);
  MARKERS.count += 1;
  const marker = new Construct(scope, `TenureMarker${MARKERS.count}`);
  const known = new Set([...before, marker]);
  const finish = () => {
    marker.node.scope!.node.tryRemoveChild(marker.node.id);
    run();
  };
  onFirstVisit(marker, () => {
    if (isSinglePass(stage) || constructsOf(stage).every((one) => known.has(one))) finish();
    else whenSettled(stage, finish);
  });
}

function onFirstVisit(construct: IConstruct, run: () => void): void {
  let isVisited = false;
  Aspects.of(construct).add({
    visit() {
      if (isVisited) return;
      isVisited = true;
      run();
    },
  });
}
