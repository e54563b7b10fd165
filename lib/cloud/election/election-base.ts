/** What every election offers to candidates that are made elsewhere: their environment and their permissions. */

import { Port } from 'aws-cdk-lib/aws-ec2';
import { BaseService } from 'aws-cdk-lib/aws-ecs';
import type { Grant, IGrantable } from 'aws-cdk-lib/aws-iam';
import type { IQueue } from 'aws-cdk-lib/aws-sqs';
import { Token } from 'aws-cdk-lib/core';
import { Construct, type IConstruct } from 'constructs';
import { isInRange } from '../../base/option-checks.js';
import { ENVIRONMENT } from '../../names/environment.js';
import { type Connectable, type ConnectOptions, equip } from '../shared/connect.js';
import { checkCandidateId, refusal, show } from '../shared/errors.js';
import { grantSend } from '../shared/grants.js';
import type { ILeaseTable } from '../shared/lease-table-grants.js';

/** An election that candidates can join, made by this app or by another. */
export interface IElection extends IConstruct {
  /** The office. */
  readonly election: string;
  /** The table of the elections. */
  readonly table: ILeaseTable;
  /**
   * Makes a function, an ECS service or a task definition a candidate: sets its environment (in all containers of a task
   * definition), which `Election.fromEnvironment()` reads, and grants what a candidate needs. For any other principal it makes only
   * the grants.
   *
   * @param target a function, a service, a task definition, or any other principal, which only gets the grants
   * @param options see {@link ConnectOptions}
   * @returns the environment, for targets on which it is not set
   * @example
   * const billing = new ServerlessElection(this, 'Billing', { election: 'billing' });
   * billing.connect(service, { wakePort: 7655 });
   */
  connect(target: Connectable, options?: ConnectOptions): Record<string, string>;
  /** The variables that `Election.fromEnvironment()` reads. */
  environment(candidate?: string): Record<string, string>;
  /** Lets `grantee` stand for this election, be listed on its roster if it has one, and send its notices. */
  grantCandidate(grantee: IGrantable): Grant;
  /** Lets `grantee` read the leader. */
  grantObserve(grantee: IGrantable): Grant;
  /** Lets `grantee` remove the leader from office. */
  grantRevoke(grantee: IGrantable): Grant;
  /** Lets `grantee` send notices: part of `grantCandidate`. Refused with notices off: there is no queue. */
  grantSendTimers(grantee: IGrantable): Grant;
  /** @deprecated Use {@link grantSendTimers}. */
  grantMail(grantee: IGrantable): Grant;
}

/** The same for every election. */
export abstract class ElectionBase extends Construct implements IElection {
  /** The office. */
  abstract readonly election: string;
  /** The table of the elections. */
  abstract readonly table: ILeaseTable;
  /** The environment of every candidate, without its id. */
  protected abstract readonly variables: Record<string, string>;
  /** The queue of death notices, if there are any. */
  protected abstract readonly noticeQueue: IQueue | undefined;
  /** Whether candidates may stand on a roster. */
  protected abstract readonly hasRoster: boolean;

  connect(target: Connectable, { candidate, wakePort }: ConnectOptions = {}): Record<string, string> {
    const environment = this.environment(candidate);
    if (wakePort !== undefined) {
      this.#letWake(target, wakePort);
      environment[ENVIRONMENT.wakePort] = `${wakePort}`;
    }
    this.grantCandidate(equip(target, environment));
    return environment;
  }

  /** Its tasks reach each other by that port, and say on the roster where. */
  #letWake(target: Connectable, port: number): void {
    if (!(target instanceof BaseService)) {
      const remedy = 'connect the service itself. Other candidates take the option `wake`, and a rule of their own';
      throw refusal(this, `\`wakePort\` is for the tasks of an ECS service: ${remedy}.`);
    }
    if (Token.isUnresolved(port) || !isInRange(port, 1, 65_535)) {
      throw refusal(this, `\`wakePort\` must be a port, 1 to 65535, but is ${show(port)}.`);
    }
    const description = `Tenure, election ${this.election}: its candidates wake each other`;
    target.connections.allowInternally(Port.udp(port), description);
    if (!this.hasRoster) this.table.grantRoster(target.taskDefinition.taskRole, this.election);
  }

  environment(candidate?: string): Record<string, string> {
    if (candidate === undefined) return { ...this.variables };
    return { ...this.variables, [ENVIRONMENT.candidate]: checkCandidateId(this, candidate) };
  }

  grantCandidate(grantee: IGrantable): Grant {
    const grants = [this.table.grantCandidate(grantee, this.election)];
    if (this.hasRoster) grants.push(this.table.grantRoster(grantee, this.election));
    if (this.noticeQueue) grants.push(grantSend(this.noticeQueue, grantee));
    return grants.reduce((all, one) => all.combine(one));
  }

  grantObserve(grantee: IGrantable): Grant {
    return this.table.grantObserve(grantee, this.election);
  }

  grantRevoke(grantee: IGrantable): Grant {
    return this.table.grantRevoke(grantee, this.election);
  }

  grantSendTimers(grantee: IGrantable): Grant {
    if (this.noticeQueue) return grantSend(this.noticeQueue, grantee);
    throw refusal(this, 'there is no queue of notices to grant: `notices` are off.');
  }

  /** @deprecated Use {@link grantSendTimers}. */
  grantMail(grantee: IGrantable): Grant {
    return this.grantSendTimers(grantee);
  }
}
