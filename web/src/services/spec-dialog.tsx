// The dialog that edits a service's Docker spec as JSON, for options that the form has no field for.

import { useEffect, useState } from 'react';
import { isObject, type Json, parseJson } from '../../../shared/json.ts';
import { ServiceSpecDocument, UpdateServiceDocument } from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import { type ApiError, toApiErrors } from '../live/transport.ts';
import { Field } from '../ui/field.tsx';
import { ErrorList } from '../ui/notice.tsx';
import { ChangePreview, type OptionChange } from './change-preview.tsx';
import type { ServiceSummary } from './service-actions.ts';

const parseSpec = (text: string): Json | null => {
  const value = parseJson(text);
  return isObject(value) ? value : null;
};

/** Returns pairs of a dotted path, such as `TaskTemplate.RestartPolicy.Delay`, and its value as JSON. */
const flattenJson = (value: unknown, path = ''): [string, string][] =>
  isObject(value)
    ? Object.entries(value).flatMap(([key, child]) => flattenJson(child, path ? `${path}.${key}` : key))
    : [[path, JSON.stringify(value)]];

const diffSpecs = (before: Json, after: Json): OptionChange[] => {
  const [oldValues, newValues] = [new Map(flattenJson(before)), new Map(flattenJson(after))];
  const getLines = (values: Map<string, string>, path: string): string[] => [values.get(path) ?? []].flat();
  return [...new Set([...oldValues.keys(), ...newValues.keys()])]
    .filter((path) => oldValues.get(path) !== newValues.get(path))
    .map((path) => ({ label: path, before: getLines(oldValues, path), after: getLines(newValues, path) }));
};

/** The environment is omitted because it may contain secrets. It is edited in the form instead. */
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
      (response) => {
        const spec = withoutEnv(response.service?.docker);
        setFrom(spec);
        setText(JSON.stringify(spec, null, 2));
      },
      (error) => setErrors(toApiErrors(error)),
    );
  }, [request, clusterId, id]);
  const spec = parseSpec(text);
  const changes = from && spec ? diffSpecs(from, spec) : [];
  const action = createAction(
    request,
    UpdateServiceDocument,
    { cluster: clusterId, service: id, from, spec },
    {
      title: 'Apply',
      subject: `the specification of ${name}`,
      meaning: 'Only what you change here is changed. Variables are in the form.',
    },
  );
  return (
    <ActionDialog
      action={action}
      aside={<ChangePreview title="What changes" changes={changes} />}
      incompleteReason={
        changes.length === 0 && (spec ? 'Nothing was changed yet.' : 'Enter the specification as JSON.')
      }
      onClose={onClose}
    >
      <ErrorList errors={errors} />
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
