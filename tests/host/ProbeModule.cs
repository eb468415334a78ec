using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Storage;
using Marekvs.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Marekvs.Host.Tests;

/// <summary>Commands that do what handlers should not, and some that do what they may.</summary>
internal sealed class ProbeModule : IModule
{
    private static readonly TimeSpan Patience = Eventually.Patience;

    private readonly TaskCompletionSource _held = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _runs;

    public string Name => "probes";

    /// <summary>How often PROBE.COUNT has run.</summary>
    public int Runs => _runs;

    /// <summary>The clock that PROBE.TAKE turns.</summary>
    public FakeTimeProvider? Clock { get; set; }

    /// <summary>What PROBE.READ and PROBE.READKEY run.</summary>
    public LongRead? Read { get; set; }

    /// <summary>Completes when PROBE.HOLD runs.</summary>
    public Task Held => _held.Task.WaitAsync(Patience);

    /// <summary>Ends PROBE.HOLD.</summary>
    public void Release() => _released.TrySetResult();

    public void Register(IModuleRegistry registry) => registry.AddCommands(
        new CommandSpec("PROBE.WAIT", 3, CommandFlags.ReadOnly | CommandFlags.Blocking, KeySpec.One, Wait),
        new CommandSpec("PROBE.READ", 1, CommandFlags.ReadOnly, KeySpec.None, (in call) => call.ReplyLater(Read!)),
        new CommandSpec("PROBE.READKEY", 2, CommandFlags.ReadOnly, KeySpec.One, (in call) => call.ReplyLater(Read!)),
        new CommandSpec("PROBE.SIZE", 2, CommandFlags.ReadOnly, KeySpec.One, Size),
        new CommandSpec("PROBE.BREAK", 1, CommandFlags.None, KeySpec.None, Break),
        new CommandSpec("PROBE.THROW", 1, CommandFlags.None, KeySpec.None, Throw),
        new CommandSpec("PROBE.GROW", -1, CommandFlags.None, KeySpec.None, Grow),
        new CommandSpec("PROBE.STORE", 1, CommandFlags.None, KeySpec.None, FailStore),
        new CommandSpec("PROBE.DAMAGE", 1, CommandFlags.None, KeySpec.None, static (in _) => throw new StorageException("", new RecordFormatException(""))),
        new CommandSpec("PROBE.FILL", 2, CommandFlags.None, KeySpec.None, Fill),
        new CommandSpec("PROBE.TAKE", 2, CommandFlags.None, KeySpec.None, Take),
        new CommandSpec("PROBE.HOLD", 1, CommandFlags.None, KeySpec.None, Hold),
        new CommandSpec("PROBE.THREAD", 1, CommandFlags.None, KeySpec.None, Thread),
        new CommandSpec("PROBE.LONG", 2, CommandFlags.ReadOnly, KeySpec.One, RunLong),
        new CommandSpec("PROBE.COUNT", 1, CommandFlags.Write, KeySpec.None, Count),
        new CommandSpec("PROBE|SUB", 3, CommandFlags.None, KeySpec.None, Sub));

    /// <summary>Waits until the bag is there: <c>PROBE.WAIT key milliseconds</c>.</summary>
    private static Reply Wait(in CommandCall call)
    {
        Key key = call.Open(call.Args[1]);
        if (key.Type is { } type)
        {
            return Reply.Integer(key.Count(type));
        }

        return call.Retry == CallRetry.TimedOut ? Reply.NilArray
            : RedisNumber.TryParseInt64(call.Args[2], out long milliseconds) ? Reply.WaitForKeys(milliseconds)
            : Reply.Error(RespErrors.NotInteger);
    }

    private static Reply Size(in CommandCall call)
    {
        Key key = call.Open(call.Args[1]);
        return Reply.Integer(key.Type is { } type ? key.Count(type) : 0);
    }

    private static Reply Break(in CommandCall call)
    {
        call.Writer.Simple("half an answer"u8);
        Invariant.That(false, "this one is kept");
        return Reply.Written;
    }

    private static Reply Throw(in CommandCall call) => throw new ArgumentOutOfRangeException(nameof(call));

    /// <summary>Runs out of memory in the middle of its reply: <c>PROBE.GROW [bytes]</c>.</summary>
    private static Reply Grow(in CommandCall call)
    {
        call.Writer.Bulk(new byte[call.Args.Count > 1 && RedisNumber.TryParseInt64(call.Args[1], out long length) ? length : 10]);
        throw new InsufficientMemoryException();
    }

    private static Reply FailStore(in CommandCall call)
    {
        call.Writer.Simple("half an answer"u8);
        throw new StorageException("the disk is gone");
    }

    private static Reply Fill(in CommandCall call)
    {
        if (!RedisNumber.TryParseInt64(call.Args[1], out long length))
        {
            return Reply.Error(RespErrors.NotInteger);
        }

        call.Writer.Bulk(new byte[length]);
        return Reply.Written;
    }

    private static Reply Sub(in CommandCall call) => Reply.Bulk(call.Args[2]);

    /// <summary>Takes some microseconds: <c>PROBE.TAKE microseconds</c>.</summary>
    private Reply Take(in CommandCall call)
    {
        if (!RedisNumber.TryParseInt64(call.Args[1], out long microseconds))
        {
            return Reply.Error(RespErrors.NotInteger);
        }

        Clock!.Advance(TimeSpan.FromMicroseconds(microseconds));
        return Reply.Ok;
    }

    /// <summary>Keeps its thread until the test says so.</summary>
    private Reply Hold(in CommandCall call)
    {
        _held.TrySetResult();
        return _released.Task.Wait(Patience) ? Reply.Ok : Reply.Error("ERR nobody let go"u8);
    }

    private static Reply Thread(in CommandCall call) => Reply.Integer(Environment.CurrentManagedThreadId);

    /// <summary>Moves elsewhere, and tells whether that is a thread of the pool.</summary>
    private static Reply RunLong(in CommandCall call)
    {
        if (!call.Keyspace.MayBlock)
        {
            call.Keyspace.RunElsewhere();
        }

        return Reply.Integer(System.Threading.Thread.CurrentThread.IsThreadPoolThread ? 1 : 0);
    }

    private Reply Count(in CommandCall call) => Reply.Integer(Interlocked.Increment(ref _runs));
}
