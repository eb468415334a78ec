using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.Budgets.Records;

namespace Marekvs.Modules.Budgets.Peers;

/// <summary>A key in a database, compared by value.</summary>
internal readonly record struct BudgetKey(int Database, string Name)
{
    public BudgetKey(int database, ReadOnlySpan<byte> name)
        : this(database, Encoding.Latin1.GetString(name))
    {
    }

    public byte[] Bytes => Encoding.Latin1.GetBytes(Name);
}

/// <summary>Like a handler, it may run more than once.</summary>
internal delegate T KeyStep<out T>(Key key);

/// <summary>Runs the atomic steps of a command that waits for other nodes in between. A <see cref="BudgetException"/> undoes its step.</summary>
internal sealed class KeySteps(IKeyspaceCalls calls)
{
    private const string Name = "BG.STEP";

    public Task<T> ReadAsync<T>(BudgetKey key, KeyStep<T> step) => RunAsync(key, CommandFlags.ReadOnly, step);

    public Task<T> WriteAsync<T>(BudgetKey key, KeyStep<T> step) => RunAsync(key, CommandFlags.Write, step);

    private async Task<T> RunAsync<T>(BudgetKey key, CommandFlags flags, KeyStep<T> step)
    {
        if (key.Database >= calls.Databases)
        {
            throw new BudgetException("ERR DB index is out of range");
        }

        T result = default!;
        var command = new CommandSpec(Name, 2, flags, KeySpec.One, (in call) =>
        {
            try
            {
                result = step(call.Open(call.Args[1]));
                return Reply.Ok;
            }
            catch (BudgetException e)
            {
                return Reply.Error(e.Message);
            }
        });
        byte[] reply = await calls.Begin(key.Database).RunAsync(command, Encoding.ASCII.GetBytes(Name), key.Bytes);
        return reply[0] == '-' ? throw new BudgetException(Encoding.UTF8.GetString(reply.AsSpan(1..^2))) : result;
    }
}
