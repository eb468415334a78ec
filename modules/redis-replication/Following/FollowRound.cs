using System.Runtime.ExceptionServices;
using Marekvs.Abstractions;
using Marekvs.Modules.RedisReplication.RdbReading;
using Microsoft.Extensions.Logging;

namespace Marekvs.Modules.RedisReplication.Following;

/// <summary>
/// One life of the links to all masters: they are connected, their files replace the data unless all can go on where they
/// were, and their commands are applied until one link fails.
/// </summary>
internal sealed class FollowRound(
    ReplicationNode server, IReadOnlyList<Master> masters, long? onlyDatabase, LinkMonitor monitor, CancellationToken cancellation)
    : IDisposable
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
    private readonly List<MasterLink> _links = [];

    /// <summary>What the data here is, by the slots of each master; empty when it is no master's. Kept up to date.</summary>
    public required Dictionary<string, StreamPosition> Positions { get; init; }

    /// <summary>Tells all nodes whether the data is but a part of the masters'.</summary>
    public required Action<bool> SetLoading { get; init; }

    /// <summary>Whether the masters were put to the trouble of making files.</summary>
    public bool HasAskedForFiles => _links.Exists(link => link.SendsFile);

    /// <summary>Brings the data to where the commands of the masters begin.</summary>
    public void Synchronize(ServerAccess access)
    {
        bool mayContinue = Positions.Count == masters.Count && masters.All(master => Positions.ContainsKey(master.Slots));
        foreach (Master master in masters)
        {
            _links.Add(new MasterLink(new ServerConnection(master.Address, access, _end.Token), server.Time));
        }

        OnEachLink(i => _links[i].Begin(mayContinue ? Positions[masters[i].Slots] : null, (int)server.Config.ReadNumber("port")));
        LoopCheck.Run(server, [.. _links.Select(link => link.Start.History)], nodes: []);
        if (HasAskedForFiles)
        {
            CopyAll();
        }

        SetLoading(false);
    }

    /// <summary>Ends by an exception only.</summary>
    /// <param name="checkMasters">Throws when they are others by now.</param>
    public void Follow(Action checkMasters)
    {
        _links.ForEach(link => link.Applied = link.Start.Offset);
        monitor.Links = _links;
        monitor.Enter(LinkPhase.Following);
        monitor.Logger.LogInformation(
            "Following {Masters} after a {Kind} synchronisation",
            string.Join(", ", masters.Select(master => master.Address)), HasAskedForFiles ? "full" : "partial");
        StreamPosition[] reached = [.. masters.Select(master => Positions[master.Slots])];
        try
        {
            OnEachLink(i => Follow(i, ref reached[i]), checkMasters);
        }
        finally
        {
            for (int i = 0; i < reached.Length; i++)
            {
                Positions[masters[i].Slots] = reached[i];
            }
        }
    }

    public void Dispose()
    {
        _links.ForEach(link => link.Dispose());
        _end.Dispose();
    }

    private void Follow(int index, ref StreamPosition position)
    {
        using MasterCalls calls = NewCalls();
        MasterCommands commands = CommandsOf(index, calls);
        commands.Database = position.Database;
        var stream = new MasterStream(_links[index], commands, server.Writes, monitor);
        calls.Waiting = stream.ReadAhead;
        try
        {
            stream.Run();
        }
        finally
        {
            position = stream.Position;
        }
    }

    private void CopyAll()
    {
        if (!_links.TrueForAll(link => link.SendsFile))
        {
            throw new FullSyncException("one of the masters cannot resume from its last offset");
        }

        var files = new FileStream[_links.Count];
        var surveys = new RdbSurvey[_links.Count];
        try
        {
            monitor.Enter(LinkPhase.Receiving, elapsed => new TransferProgress(
                _links.Sum(link => link.ReceivedBytes), _links.Aggregate((long?)0, (sum, link) => sum + link.FileBytes), 0, elapsed));
            OnEachLink(i => surveys[i] = Receive(i, files[i] = SpoolFile.Create(server.DataDirectory)));
            Load(files, surveys);
        }
        finally
        {
            Array.ForEach(files, file => file?.Dispose());
        }

        for (int i = 0; i < _links.Count; i++)
        {
            Positions[masters[i].Slots] = _links[i].Start with { Database = surveys[i].StreamDatabase };
        }

        server.Writes.WhenOnPeersAsync(_end.Token).GetAwaiter().GetResult();
    }

    private RdbSurvey Receive(int index, FileStream file)
    {
        _links[index].ReceiveFile(file);
        var survey = new RdbSurvey(file, now: 0, _end.Token, masters[index].SlotFilter(), server.RdbModules.Reads);
        int databases = Math.Max(survey.Databases, survey.StreamDatabase + 1);
        return onlyDatabase is not null || databases <= server.Databases
            ? survey
            : throw new IOException($"the master uses database {databases - 1}, and this node has {server.Databases}");
    }

    private void Load(FileStream[] files, RdbSurvey[] surveys)
    {
        if (server.Commands.Find("flushall") is null)
        {
            throw new IOException("the local keys cannot be replaced while the feature \"server\" is disabled");
        }

        monitor.Logger.LogInformation(
            "Replacing {Here} local keys with the master's {There} keys",
            Enumerable.Range(0, server.Databases).Sum(server.Keyspace.CountKeys), surveys.Sum(survey => survey.Keys));
        Positions.Clear();
        SetLoading(true);
        using (MasterCalls calls = NewCalls())
        {
            CommandsOf(0, calls).DeleteEverything();
        }

        monitor.CountOmissions(surveys);
        var loads = new RdbCommands?[files.Length];
        long total = files.Sum(file => file.Length);
        monitor.Enter(LinkPhase.Loading, elapsed => new TransferProgress(
            loads.Sum(load => load?.Position ?? 0), total, loads.Sum(load => load?.Items ?? 0), elapsed));
        OnEachLink(i =>
        {
            using MasterCalls calls = NewCalls();
            using RdbCommands load = loads[i] = new RdbCommands(files[i], CommandsOf(i, calls).Apply, surveys[i].OwnsSlot, surveys[i].ReadsModule)
            {
                SortedBytes = Limits.SortedImportBytes / files.Length,
                SortSpace = SortSpace.In(server.DataDirectory, files.Length),
                Sorting = _end.Token.ThrowIfCancellationRequested,
            };
            load.Send();
        });
    }

    private MasterCalls NewCalls() => new(server.Writes, monitor, server.Time, _end.Token);

    private MasterCommands CommandsOf(int index, MasterCalls calls) => new(server, calls)
    {
        OnlyDatabase = onlyDatabase,
        Slots = masters.Count > 1 ? masters[index].ReadSlots() : null,
        TakesFunctions = index == 0,
    };

    /// <summary>Works on a thread for each link until all have ended. The first failure ends the round, and is thrown.
    /// </summary>
    private void OnEachLink(Action<int> work, Action? meanwhile = null)
    {
        Exception? first = null;
        Task all = Task.WhenAll(_links.Select((_, i) => Task.Factory.StartNew(
            () => Guard(() => work(i)), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
        while (Task.WaitAny(all, Task.Delay(LookEvery, server.Time, CancellationToken.None)) != 0)
        {
            Guard(meanwhile ?? monitor.LogProgress);
        }

        if (first is not null)
        {
            ExceptionDispatchInfo.Throw(first);
        }

        void Guard(Action step)
        {
            try
            {
                step();
            }
#pragma warning disable CA1031 // It is thrown again when all have ended.
            catch (Exception e)
#pragma warning restore CA1031
            {
                // Whatever came first, positions that are no longer exact must be dropped.
                _ = e is FullSyncException ? Interlocked.Exchange(ref first, e) : Interlocked.CompareExchange(ref first, e, null);
                _end.Cancel();
            }
        }
    }
}
