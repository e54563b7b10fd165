/** The parts of a CloudFormation template that the generators read and change. */

export interface Resource {
  readonly Type: string;
  readonly Properties: Record<string, unknown>;
  readonly Condition?: string;
  DependsOn?: readonly string[];
  readonly DeletionPolicy?: string;
  readonly UpdateReplacePolicy?: string;
  Metadata?: object;
}

export interface Template {
  readonly Description: string;
  readonly Parameters: Record<string, object>;
  readonly Resources: Record<string, Resource>;
  readonly Outputs: Record<string, { readonly Value: unknown; readonly Description: string }>;
}
