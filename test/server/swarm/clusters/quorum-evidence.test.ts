// Lists what Skep may conclude from each combination of silent agents and Docker's answers about three managers.
import { describe, expect, it } from 'vitest';
import { type Answer, type ManagerSign, observeThreeManagers } from './three-managers.ts';

/**
 * A row has the three managers, in any order:
 * - `ok`: its agent is connected, and its engine reports nothing wrong.
 * - `alone`: its agent is connected, and its engine reports that it has no leader.
 * - `down`: its agent is connected, and reports that the engine does not respond.
 * - `silent`: its agent has timed out.
 *
 * A cell has the strongest claim in the cluster's state, its quorum, its problem, its advice or a refusal:
 * - `nothing`: no claim about the leader or the quorum.
 * - `election`: there is no leader, but the quorum may be intact.
 * - `lost`: the quorum is lost.
 * - `recover`: the quorum is lost, and `skep cluster recover` is offered.
 * - `unread`: the cluster cannot be read, and the steps are for the managers.
 * - `network`: the cluster cannot be read, and the first step is the server's own network.
 * - `rebuild`: the cluster cannot be read, and a rebuild is offered in case no manager returns.
 * - `-`: Docker cannot answer like this.
 *
 * three-managers.ts describes the columns.
 */
const withManagerToAsk = `
  managers             | reaches all | reaches only ok | hangs    | no leader | no leader for 40 s
  ok     ok     ok     | nothing     | nothing         | nothing  | election  | lost
  ok     ok     silent | nothing     | nothing         | nothing  | election  | lost
  ok     ok     down   | nothing     | nothing         | nothing  | election  | lost
  ok     ok     alone  | nothing     | nothing         | nothing  | election  | lost
  ok     silent silent | nothing     | recover         | nothing  | recover   | recover
  ok     silent down   | nothing     | lost            | nothing  | lost      | lost
  ok     down   down   | nothing     | lost            | lost     | lost      | lost
  ok     alone  silent | nothing     | lost            | nothing  | election  | lost
  ok     alone  down   | nothing     | lost            | nothing  | election  | lost
  ok     alone  alone  | nothing     | lost            | nothing  | election  | lost
  alone  alone  alone  | -           | -               | election | election  | lost
  alone  alone  silent | -           | -               | election | election  | lost
  alone  alone  down   | -           | -               | election | election  | lost
  alone  silent silent | -           | -               | recover  | recover   | recover
  alone  silent down   | -           | -               | lost     | lost      | lost
  alone  down   down   | -           | -               | lost     | lost      | lost
`;

const withoutManagerToAsk = `
  managers             | worker silent | worker for 5 s | worker for 40 s | worker gossips | worker returns | new host
  silent silent silent | network       | network        | rebuild         | unread         | network        | rebuild
  silent silent down   | rebuild       | network        | rebuild         | unread         | rebuild        | rebuild
  silent down   down   | rebuild       | network        | rebuild         | unread         | rebuild        | rebuild
  down   down   down   | rebuild       | rebuild        | rebuild         | rebuild        | rebuild        | rebuild
`;

const parseTable = (table: string) => {
  const [[, ...answers] = [], ...rows] = table
    .trim()
    .split('\n')
    .map((line) => line.split('|').map((cell) => cell.trim()));
  return rows.flatMap(([managers = '', ...cells]) =>
    cells.map((conclusion, index) => ({
      managers: managers.split(/ +/).sort().join(' '),
      answer: answers[index] as Answer,
      conclusion,
    })),
  );
};

const cells = [withManagerToAsk, withoutManagerToAsk].flatMap(parseTable);
const signs: ManagerSign[] = ['ok', 'alone', 'down', 'silent'];
const combinations = signs.flatMap((a) => signs.flatMap((b) => signs.map((c) => [a, b, c])));

const classify = ({ state, tolerates, problems, advice, refusal }: Observed): string => {
  const text = JSON.stringify([problems, advice, refusal]);
  const isLost =
    state === 'QUORUM_LOST' ||
    (state !== 'NO_LEADER' && tolerates < 0) ||
    /quorum is lost|QUORUM_LOST|2 of 3 managers of shop are missing/.test(text);
  if (text.includes('skep cluster recover')) return 'recover';
  if (isLost) return 'lost';
  if (state === 'NO_LEADER' || refusal?.code === 'NO_LEADER') return 'election';
  if (text.includes('rebuild')) return 'rebuild';
  if (state !== 'UNREACHABLE') return 'nothing';
  const isNetworkFirst = [advice?.steps[0]?.text, refusal?.hint].every((step) =>
    step?.startsWith(
      'Check the server’s own network and firewall, because the hosts must reach skep.test:4000',
    ),
  );
  return isNetworkFirst ? 'network' : 'unread';
};
type Observed = Awaited<ReturnType<typeof observeThreeManagers>>;

describe.each(combinations)('the managers are %s, %s and %s', (...managers) => {
  const row = cells.filter((cell) => cell.managers === managers.toSorted().join(' '));

  it('concludes what the table says', async () => {
    expect(row, 'the table has a row').not.toEqual([]);
    for (const { answer, conclusion } of row)
      if (conclusion !== '-')
        expect.soft(classify(await observeThreeManagers(managers, answer)), answer).toBe(conclusion);
  });
});

it('leads the problem to the server’s network only once all agents have vanished', async () => {
  const observe = async (answer: Answer) =>
    (await observeThreeManagers(['silent', 'silent', 'silent'], answer)).problems;
  const vanished = { kind: 'CLUSTER_UNREACHABLE', next: { text: expect.stringContaining('own network') } };
  expect(await observe('worker silent')).toMatchObject([vanished]);
  expect(await observe('worker returns')).toMatchObject([vanished]);
  expect(await observe('worker for 40 s')).toMatchObject([{ next: { command: 'skep cluster advice shop' } }]);
});
