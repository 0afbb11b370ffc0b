// GraphQL types for the plan of a deployment.

import { formatNames } from '../../../../../shared/format-names.ts';
import type { Diagnostic } from '../../../../../stack-file/value.ts';
import { ChangeRef } from '../../../../audit/schema/record.ts';
import { builder, deprecateId } from '../../../../graphql/builder.ts';
import { NextStepRef } from '../../../../graphql/next-step.ts';
import { OperationRef, WarningRef } from '../../../../operations/schema/operation.ts';
import type { FindingDetails } from '../../../../platform/finding.ts';
import type { DeploymentPlan } from '../plan/plan-deployment.ts';
import { createStep, isWriting, type StepReason, type StepSummary, stepReasons } from '../plan/step.ts';
import { getStackReport, type StackReport } from '../report.ts';

const StackStepKindEnum = builder.enumType('StackStepKind', {
  description: 'The kind of object that a step of a stack plan changes.',
  values: ['NETWORK', 'SECRET', 'CONFIG', 'SERVICE'] as const,
});
const StackStepActionEnum = builder.enumType('StackStepAction', {
  description: 'What a step of a stack plan does.',
  values: {
    CREATE: {},
    UPDATE: {},
    KEEP: { description: 'Nothing differs. Only renewed credentials can replace tasks: see `restarts`.' },
    REMOVE: {},
  } as const,
});

const StackStepReasonEnum = builder.enumType('StackStepReason', {
  description:
    'Why a service is written although nothing differs, why a job runs or does not, and why a pruned service is removed first.',
  values: Object.keys(stepReasons) as StepReason[],
});

export const StackRemarkRef = builder.objectRef<Diagnostic & FindingDetails>('StackRemark').implement({
  description: 'What is odd in a stack file.',
  fields: (t) => ({
    file: t.exposeString('file'),
    line: t.exposeInt('line'),
    path: t.exposeString('path', { description: '`services.web.ports.0`. Empty for the whole file.' }),
    message: t.exposeString('message'),
    title: t.string({
      description: '`message` without the advice that `nextSteps` has.',
      resolve: ({ title, message }) => title ?? message,
    }),
    nextSteps: t.field({
      type: [NextStepRef],
      description: 'What to do about it.',
      resolve: ({ nextSteps = [] }) => nextSteps,
    }),
  }),
});

export const StackStepRef = builder.objectRef<StepSummary>('StackStep').implement({
  description: 'One step of a stack plan.',
  fields: (t) => ({
    kind: t.expose('kind', { type: StackStepKindEnum }),
    name: t.exposeString('name'),
    id: t.exposeID('id', { nullable: true, ...deprecateId('objectId') }),
    objectId: t.exposeID('id', { nullable: true, description: 'Null if it does not exist yet.' }),
    action: t.expose('does', { type: StackStepActionEnum }),
    writes: t.boolean({
      description: 'Whether anything is sent to Docker, if only credentials.',
      resolve: isWriting,
    }),
    reason: t.expose('reason', { type: StackStepReasonEnum, nullable: true }),
    note: t.string({
      nullable: true,
      description: '`reason` as a text, and the hosts of the service’s pin.',
      resolve: ({ reason, id, pinnedHosts }) => {
        const reasonText =
          reason === 'JOB_LEFT_ALONE' && id === null
            ? 'stays removed, because creating it would run it'
            : reason && stepReasons[reason];
        const pinText = pinnedHosts && `pinned to ${formatNames(pinnedHosts, 3)}`;
        return [reasonText, pinText].filter(Boolean).join('; ') || null;
      },
    }),
    image: t.exposeString('image', { nullable: true, description: 'The image of a service afterwards.' }),
    file: t.string({
      nullable: true,
      description: 'Null if no file has it.',
      resolve: ({ place }) => place?.file ?? null,
    }),
    line: t.int({ nullable: true, resolve: ({ place }) => place?.line ?? null }),
    changes: t.expose('changes', {
      type: [ChangeRef],
      description: 'Old and new values in Docker’s words. Environment variables have their names only.',
    }),
    overwrites: t.expose('overwrites', {
      type: [ChangeRef],
      description: 'Changes made outside the stack file since the last version, which this step reverts.',
    }),
    stops: t.exposeInt('stops', { description: 'How many of `restarts` end without a replacement.' }),
    restarts: t.exposeInt('restarts', { description: 'How many running tasks are replaced or ended.' }),
    problems: t.exposeStringList('problems', { description: 'Why the deployment would be refused.' }),
    waits: t.exposeString('waits', { nullable: true, description: 'Why not all of its tasks would start.' }),
  }),
});

type PlanView = DeploymentPlan & { refusalHint: string | null };

export const StackPlanRef = builder.objectRef<PlanView>('StackPlan').implement({
  description: 'A stack compared with the cluster, read live.',
  fields: (t) => ({
    steps: t.expose('steps', {
      type: [StackStepRef],
      description: 'What deployStack would do, in this order. Services are deployed side by side.',
    }),
    warnings: t.field({
      type: [StackRemarkRef],
      description: 'What Docker ignores, or reads otherwise than it looks.',
      resolve: ({ stack }) => stack.warnings,
    }),
    clusterWarnings: t.expose('warnings', {
      type: [WarningRef],
      description:
        'What the deployment reverts or leaves out: OVERWRITES_CHANGES, ROTATION_REVERTED, SERVICES_KEEP_CREDENTIALS, LOCAL_DATA.',
    }),
    refusalHint: t.exposeString('refusalHint', {
      nullable: true,
      description: 'The hint with which deployStack would be refused, one line for each thing to do.',
    }),
    baseVersion: t.int({
      description:
        'The newest version of the stack, or 0. Pass it to deployStack to deploy only what you planned.',
      resolve: ({ history }) => history.versions[0]?.number ?? 0,
    }),
  }),
});

const StackReportRef = builder.objectRef<StackReport>('StackReport').implement({
  description: 'The plan of a deployment or rollback, and its versions.',
  fields: (t) => ({
    version: t.exposeInt('version', {
      nullable: true,
      description: 'The version that was deployed. Null in a dry run, or if none is stored.',
    }),
    restoredVersion: t.exposeInt('restoredVersion', {
      nullable: true,
      description:
        'The target of a rollback, also of `rollbackOnFailure`. Null without one, or if it is no stored version.',
    }),
    steps: t.field({
      type: [StackStepRef],
      description: 'The plan. Only a dry run has its changes, overwrites and lines.',
      resolve: ({ steps }) => steps.map((step) => ({ ...createStep(step.kind, step.name, null), ...step })),
    }),
  }),
});

builder.objectField(OperationRef, 'stackReport', (t) =>
  t.field({
    type: StackReportRef,
    nullable: true,
    description: 'For deployStack and rollbackStack, once they have passed their checks.',
    resolve: getStackReport,
  }),
);
