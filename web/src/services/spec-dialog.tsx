// Docker's own specification of a service as JSON: for options that have no field.

import { useEffect, useState } from 'react';
import { isObject, type Json, parseJson } from '../../../shared/json.ts';
import { ServiceSpecDocument, UpdateServiceDocument } from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import { type ApiError, RequestError } from '../live/transport.ts';
import { Field } from '../ui/field.tsx';
import { Errors } from '../ui/notice.tsx';
import { ChangePreview, type OptionChange } from './difference.tsx';
import type { ServiceSummary } from './service-actions.ts';

const parseSpec = (text: string): Json | null => {
  const value = parseJson(text);
  return isObject(value) ? value : null;
};

/** `TaskTemplate.RestartPolicy.Delay` and its value. */
const leaves = (value: unknown, path = ''): [string, string][] =>
  isObject(value)
    ? Object.entries(value).flatMap(([key, inner]) => leaves(inner, path ? `${path}.${key}` : key))
    : [[path, JSON.stringify(value)]];

const changesOf = (before: Json, after: Json): OptionChange[] => {
  const [old, now] = [new Map(leaves(before)), new Map(leaves(after))];
  const at = (all: Map<string, string>, path: string): string[] => [all.get(path) ?? []].flat();
  return [...new Set([...old.keys(), ...now.keys()])]
    .filter((path) => old.get(path) !== now.get(path))
    .map((path) => ({ label: path, before: at(old, path), after: at(now, path) }));
};

/** The environment is set by the form: it may hold secrets. */
const withoutEnv = (docker: unknown): Json => {
  const spec = structuredClone((docker as { Spec?: Json } | null)?.Spec ?? {});
  const { ContainerSpec } = (spec.TaskTemplate ?? {}) as { ContainerSpec?: { Env?: unknown } };
  if (ContainerSpec) delete ContainerSpec.Env;
  return spec;
};

export const SpecDialog = ({ service, onClose }: { service: ServiceSummary; onClose: () => void }) => {
  const request = useRequest();
  const { clusterId, id, name } = service;
  const [from, setFrom] = useState<Json | null>(null);
  const [text, setText] = useState('');
  const [errors, setErrors] = useState<readonly ApiError[]>([]);
  useEffect(() => {
    request(ServiceSpecDocument, { cluster: clusterId, id }).then(
      (answer) => {
        const spec = withoutEnv(answer.service?.docker);
        setFrom(spec);
        setText(JSON.stringify(spec, null, 2));
      },
      (error) => {
        if (!(error instanceof RequestError)) throw error;
        setErrors(error.errors);
      },
    );
  }, [request, clusterId, id]);
  const spec = parseSpec(text);
  const changes = from && spec ? changesOf(from, spec) : [];
  const action = createAction(
    request,
    UpdateServiceDocument,
    { cluster: clusterId, service: id, from, spec },
    {
      title: 'Apply',
      subject: `the specification of ${name}`,
      meaning: 'Only what you change here is changed. Variables are in the form.',
      permission: 'service:write',
    },
  );
  return (
    <ActionDialog
      action={action}
      aside={<ChangePreview title="What changes" changes={changes} />}
      isComplete={changes.length > 0}
      onClose={onClose}
    >
      <Errors errors={errors} />
      <Field
        label="Specification"
        hint="As docker service inspect prints it"
        error={from && !spec ? 'This is not JSON.' : null}
      >
        <textarea
          className="code"
          rows={16}
          spellCheck={false}
          value={text}
          onChange={({ currentTarget }) => setText(currentTarget.value)}
        />
      </Field>
    </ActionDialog>
  );
};
