// A dialog states each risk once, and never drops one.
import { expect, it } from 'vitest';
import { mergeGuards } from '../../server/operations/validation.ts';
import { serviceSubject } from '../../server/platform/finding.ts';
import { maxSubjects } from '../../shared/max-subjects.ts';
import { groupFindings, listFindings } from '../../web/src/actions/group-findings.ts';
import type { FindingSubject } from '../../web/src/ui/finding.ts';

const service = (name: string, detail: string): FindingSubject => ({
  kind: 'SERVICE',
  subjectId: name,
  name,
  code: null,
  detail,
  nextStep: null,
});
const finding = (message: string, ...subjects: FindingSubject[]) => ({
  message,
  title: message,
  subjects,
  nextSteps: [],
});

it('merges what several checks say about one risk of a service', () => {
  const { services, general } = groupFindings(
    listFindings({
      guards: [
        { guard: 'LOCAL_DATA', ...finding('a', service('db', 'leaves x'), service('db', 'leaves y')) },
      ],
      warnings: [
        { code: 'SERVICE_GAP', ...finding('b', service('db', 'pauses')) },
        { code: 'LOCAL_DATA', ...finding('c', service('db', 'starts without x')) },
        { code: 'SERVICE_STOPS', ...finding('d', service('db', 'stays down')) },
      ],
    }),
  );
  expect(services.get('db')?.notes.map(({ text }) => text)).toEqual(['leaves x', 'leaves y', 'stays down']);
  expect(general).toEqual([]);
});

it('lists findings without subjects by their message, the risks first', () => {
  const { general } = groupFindings(
    listFindings({
      guards: [{ guard: 'MANAGER_OUTAGE', ...finding('no quorum') }],
      warnings: [
        { code: 'EVEN_MANAGERS', ...finding('even') },
        { code: 'MANAGER_OUTAGE', ...finding('no quorum') },
        { code: 'TWO_WRITERS', ...finding('two writers') },
      ],
    }),
  );
  expect(general.map(({ title }) => title)).toEqual(['no quorum', 'two writers', 'even']);
});

it('keeps the title of a finding that may be about more services than it lists', () => {
  const subjects = Array.from({ length: maxSubjects }, (_, index) => service(`db${index}`, 'stays down'));
  const { general } = groupFindings(
    listFindings({
      guards: [],
      warnings: [{ code: 'SERVICE_STOPS', ...finding('db0 and 79 more also stay down', ...subjects) }],
    }),
  );
  expect(general.map(({ title }) => title)).toEqual(['db0 and 79 more also stay down']);
});

it('states the loss of fault tolerance once', () => {
  const { general } = groupFindings(
    listFindings({
      guards: [{ guard: 'NO_FAULT_TOLERANCE', ...finding('no manager may fail') }],
      warnings: [{ code: 'EVEN_MANAGERS', ...finding('2 managers cannot lose any') }],
    }),
  );
  expect(general.map(({ code }) => code)).toEqual(['NO_FAULT_TOLERANCE']);
});

it('shows a safety check without subjects beside one of the same name, as the steps of an undo have them', () => {
  const guards = mergeGuards([
    {
      guard: 'CHANGED_SINCE',
      message: 'db was changed',
      subjects: [serviceSubject({ serviceId: null, name: 'db' }, 'was changed')],
    },
    { guard: 'CHANGED_SINCE', message: 'web was changed outside the stack file' },
  ]).map(({ guard, message, subjects = [] }) => ({
    guard,
    ...finding(message, ...subjects.map(({ name, detail = '' }) => service(name, detail))),
  }));
  const { services, general } = groupFindings(listFindings({ guards, warnings: [] }));
  expect([...services.keys()]).toEqual(['db']);
  expect(general.map(({ title }) => title)).toEqual(['web was changed outside the stack file']);
});
