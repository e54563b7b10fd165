/** The interfaces that programs depend on: how each is described for a snapshot, and how two descriptions are compared. */
import type { Build } from '../builds.js';
import { breakingChanges, changedValues } from '../shapes.js';
import { describeCommands } from './commands.js';
import { describeEvents, describeOpenApi, modelOfEvents, modelOfOpenApi } from './schemas.js';
import { describeStacks } from './stacks.js';
import { compareTemplates, describeTemplates } from './templates.js';
import { describeTypes } from './types.js';

interface Interface<T = unknown> {
  describe(build: Build): T | Promise<T>;
  compare(before: T, after: T): string[];
}

const define = <T>(describe: Interface<T>['describe'], compare: Interface<T>['compare']): Interface => ({
  describe,
  compare,
});

export const INTERFACES = {
  types: define(describeTypes, breakingChanges),
  commands: define(describeCommands, breakingChanges),
  openapi: define(describeOpenApi, (before, after) => breakingChanges(modelOfOpenApi(before), modelOfOpenApi(after))),
  events: define(describeEvents, (before, after) => breakingChanges(modelOfEvents(before), modelOfEvents(after))),
  stacks: define(describeStacks, changedValues),
  templates: define(describeTemplates, compareTemplates),
};
