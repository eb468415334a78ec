using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.Budgets.Accounts;
using Marekvs.Modules.Budgets.Records;

namespace Marekvs.Modules.Budgets.Peers;

/// <summary>A step that runs only on a state that all members have shown.</summary>
/// <param name="key">The key.</param>
/// <param name="others">The current runs of the other members.</param>
internal delegate T AgreedStep<out T>(Key key, List<Holder> others);

/// <summary>
/// Creates budgets and changes the holders of accounts, by compare-and-set against all members.
/// <code>
/// survey   node u16
/// answer   holder | the state: nothing for an absent key, or generation | head | all given to the node | all taken from it | its ledger
/// </code>
/// </summary>
internal sealed class Agreement(ushort self, Custody custody, KeySteps steps, IPeerChannel peers, INodeJournal journal)
{
    private readonly SharedAttempts<string> _openings = new();

    /// <summary>Answers a survey once the state is synced here.</summary>
    public async Task<byte[]> AnswerAsync(BudgetKey at, byte[] survey)
    {
        ushort node = new RecordReader(survey).ReadUInt16();
        byte[] answer = await steps.ReadAsync(at, key =>
        {
            var writer = new RecordWriter();
            custody.Register(key).Write(writer);
            writer.WriteBytes(StateOf(key, node));
            return writer.ToArray();
        });
        await journal.WhenSyncedAsync();
        return answer;
    }

    /// <summary>Makes this run the holder of its node's account.</summary>
    /// <returns>Empty, or the error that says why it cannot be.</returns>
    public Task<string> OpenAccountAsync(BudgetKey at, Patience patience) => _openings.RunAsync(
        at,
        async () =>
        {
            try
            {
                while (!await steps.ReadAsync(at, IsHeld))
                {
                    await RunAsync(at, self, patience, (key, _) =>
                    {
                        custody.Advance(Budget.Open(key));
                        return true;
                    });
                }

                return "";
            }
            catch (BudgetException e)
            {
                return e.Message;
            }
        },
        static error => error.Length > 0);

    /// <summary>Runs a step as soon as all members show the same generation and the same account as this node.</summary>
    /// <exception cref="BudgetException">A member does not answer, or the states differ for too long. The step has not run.</exception>
    public async Task<T> RunAsync<T>(BudgetKey at, ushort node, Patience patience, AgreedStep<T> step)
    {
        while (true)
        {
            patience.Check();
            List<(Holder Holder, byte[] State)> answers = await SurveyAsync(at, node);
            (bool hasRun, T? result) = await steps.WriteAsync(at, key =>
            {
                byte[] own = StateOf(key, node);
                return answers.TrueForAll(answer => answer.State.AsSpan().SequenceEqual(own))
                    ? (true, step(key, answers.ConvertAll(static answer => answer.Holder)))
                    : (false, default(T));
            });
            if (hasRun)
            {
                return result!;
            }

            await patience.PauseAsync(self);
        }
    }

    /// <summary>Waits until the reachable members have this node's writes.</summary>
    public async Task SpreadAsync(BudgetKey at)
    {
        foreach (Task<Answer> answer in Ask(at, self, peers.Members))
        {
            await answer;
        }
    }

    private static byte[] StateOf(Key key, ushort node)
    {
        if (!Budget.TryOpen(key, out Budget budget))
        {
            return [];
        }

        (Int128 given, Int128 taken) = (0, 0);
        foreach (Ledger other in budget.ReadLedgers())
        {
            (given, taken) = (given + other.With(node).Given, taken + other.With(node).Taken);
        }

        var state = new RecordWriter();
        state.WriteDot(budget.Generation);
        state.WriteDot(budget.Head);
        state.WriteVarint((UInt128)given);
        state.WriteVarint((UInt128)taken);
        state.WriteBytes(budget.FindLedger(node)?.ToBytes());
        return state.ToArray();
    }

    private static (Holder Holder, byte[] State) Read(byte[] answer)
    {
        var reader = new RecordReader(answer);
        return (Holder.Read(ref reader), reader.ReadRest().ToArray());
    }

    private bool IsHeld(Key key)
    {
        Budget budget = Budget.Open(key);
        return custody.IsInDoubt(budget, budget.FindLedger(self)) ? throw new BudgetException(BudgetErrors.InDoubt(self)) : custody.IsHeld(budget);
    }

    private List<Task<Answer>> Ask(BudgetKey at, ushort node, IReadOnlyList<ushort> members) =>
        [.. members.Select(member => peers.AskAsync(member, MessageKind.Survey, at, [(byte)node, (byte)(node >> 8)]))];

    private async Task<List<(Holder Holder, byte[] State)>> SurveyAsync(BudgetKey at, ushort node)
    {
        IReadOnlyList<ushort> members = peers.Members;
        foreach (ushort member in members)
        {
            if (!peers.IsConnected(member))
            {
                throw new BudgetException(BudgetErrors.Unreachable(member));
            }
        }

        List<(Holder, byte[])> answers = [];
        foreach (Task<Answer> asked in Ask(at, node, members))
        {
            Answer answer = await asked;
            answers.Add(Read(answer.Body ?? throw new BudgetException(answer.Error)));
        }

        return answers;
    }
}
