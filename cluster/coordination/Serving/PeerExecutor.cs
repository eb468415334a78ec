using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;

namespace Marekvs.Cluster.Coordination;

/// <summary>Serves what peers send: their clients' calls and pipelines, and their own requests.</summary>
internal sealed class PeerExecutor : ICommandExecutor
{
    /// <summary>A pipeline of at most this many fast commands runs on the provider's thread.</summary>
    private const int InlineCommandsMax = 8;

    private readonly IPeerQuestions[] _questions;
    private volatile Coordinators? _coordinators;

    /// <param name="context">The node.</param>
    /// <param name="questions">Answer the requests that are not about handoff.</param>
    public PeerExecutor(RoutingContext context, params IPeerQuestions[] questions) =>
        (Context, _questions) = (context,
        [
            new LockQuestions(this), .. questions,
            .. HandoffProtocol.Roles.Select(role => new HandoffQuestions(role, this)),
        ]);

    public RoutingContext Context { get; }

    /// <summary>Starts to serve as a coordinator. The provider needs the executor first.</summary>
    public void Open(Coordinators coordinators) => _coordinators = coordinators;

    /// <remarks>A fast command runs on the calling thread, which saves waking two others.</remarks>
    public IExecution Start(RoutedCommand command, IExecutionListener listener)
    {
        if (PeerQuestion.TryRead(command) is { } words)
        {
            if (PipelineFormat.TrySplit(command, words) is { } commands)
            {
                var pipeline = new PipelineExecution(commands, StartInPipeline, WhenSafe, listener, Context.Time);
                Run(pipeline, commands.Count <= InlineCommandsMax && commands.TrueForAll(one => PeerCall.TryRead(one, Context)?.IsFast == true));
                return pipeline;
            }

            if (QuestionAnswer.TryFind(command, words, _questions) is { } answer)
            {
                Context.Host.Queue(new Work(() => answer.RunAsync(listener, Context.Logger)));
                return answer;
            }
        }

        return Start(command, listener, needsRole: true);
    }

    /// <param name="command">The call.</param>
    /// <param name="listener">Receives the reply.</param>
    /// <param name="needsRole">False for a call of this node's own client that no coordinator accepts.</param>
    public IExecution Start(RoutedCommand command, IExecutionListener listener, bool needsRole)
    {
        if (TryCreate(command, listener, needsRole) is not { } execution)
        {
            listener.Ended(reply: null, journalPosition: 0);
            return new Refusal();
        }

        Run(execution, execution.IsFast);
        return execution;
    }

    /// <summary>Waits until one of some keys exists.</summary>
    /// <param name="keys">The keys.</param>
    /// <param name="database">Their database.</param>
    /// <param name="milliseconds">The timeout; 0 for none.</param>
    /// <param name="listener">Receives OK, or nil after the timeout.</param>
    public IExecution Watch(IReadOnlyList<byte[]> keys, int database, long milliseconds, IExecutionListener listener)
    {
        var command = new CommandSpec(
            "WATCHING", -2, CommandFlags.ReadOnly | CommandFlags.Blocking | CommandFlags.NoTouch | CommandFlags.AllowBusy, KeySpec.All,
            (in CommandCall call) => AnyExists(call) ? Reply.Ok
                : call.Retry == CallRetry.TimedOut ? Reply.NilArray
                : Reply.WaitForKeys(milliseconds));
        var execution = new PeerExecution(Context, new PeerCall(command, [[.. "WATCHING"u8], .. keys], database), listener);
        Context.Host.Queue(execution);
        return execution;
    }

    private static bool AnyExists(in CommandCall call)
    {
        bool any = false;
        for (int i = 1; i < call.Args.Count; i++)
        {
            any |= call.Open(call.Args[i]).Exists;
        }

        return any;
    }

    private void Run(IThreadPoolWorkItem work, bool isFast)
    {
        if (isFast)
        {
            work.Execute();
        }
        else
        {
            Context.Host.Queue(work);
        }
    }

    private PeerExecution? StartInPipeline(RoutedCommand command, IExecutionListener listener)
    {
        PeerExecution? execution = TryCreate(command, listener, needsRole: true);
        execution?.LeavesSync = true;
        execution?.Execute();
        return execution;
    }

    private ValueTask WhenSafe(long position) => Context.Keyspace.SyncBeforeReply ? Context.Keyspace.WhenSynced(position) : default;

    private PeerExecution? TryCreate(RoutedCommand command, IExecutionListener listener, bool needsRole) =>
        PeerCall.TryRead(command, Context) is { } call && CanServe(call)
            ? new PeerExecution(Context, call, listener)
            {
                Coordinators = needsRole && call.Destination is { Role: not Role.Replica } ? _coordinators : null,
            }
            : null;

    private bool CanServe(PeerCall call) => call.Destination is not { } to ||
        (_coordinators is not null && (Context.Keyspace.WriteRefusal.IsEmpty || call.Call.IsReadOnly) &&
            (to.Role != Role.Replica || Context.Keyspace.Holdings.IsHeld(to.Partition)));

    private sealed class Refusal : IExecution
    {
        public void Stop(CallStop how)
        {
        }
    }

    private sealed class LockQuestions(PeerExecutor executor) : IPeerQuestions
    {
        public string Name => LockMessages.Name;

        public async Task<byte[]?> AnswerAsync(IReadOnlyList<byte[]> arguments) =>
            executor._coordinators is { } coordinators && LockMessages.TryRead(arguments) is { } request
                ? [(byte)await coordinators.AnswerAsync(request)]
                : null;
    }

    /// <summary>A node that is still starting answers no, so that it is asked again.</summary>
    private sealed class HandoffQuestions(Role role, PeerExecutor executor) : IPeerQuestions
    {
        public string Name => HandoffMessages.NameOf(role);

        public async Task<byte[]?> AnswerAsync(IReadOnlyList<byte[]> arguments) => HandoffMessages.TryRead(role, arguments) is { } request
            ? HandoffMessages.Write(executor._coordinators is { } coordinators ? await coordinators.AnswerAsync(request) : new(HandoffAnswer.No))
            : null;
    }
}
