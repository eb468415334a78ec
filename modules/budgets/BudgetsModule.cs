using System.Buffers.Binary;
using System.Security.Cryptography;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.Budgets;
using Marekvs.Modules.Budgets.Accounts;
using Marekvs.Modules.Budgets.Commands;
using Microsoft.Extensions.Logging;

[assembly: MarekvsPlugin(typeof(BudgetsModule))]

namespace Marekvs.Modules.Budgets;

/// <summary>Budgets that are never overspent, even during a network partition.</summary>
public sealed class BudgetsModule(
    INodeSettings settings, INodeJournal journal, IKeyspaceCalls calls, IPeerRequests peers, IClusterTopology cluster, IBackgroundTasks tasks,
    TimeProvider time, ILogger<BudgetsModule> logger) : IModule, INodeLifecycle
{
    private volatile BudgetNode? _node;
    private IPeerChannel? _channel;

    /// <inheritdoc/>
    public string Name => "budgets";

    /// <inheritdoc/>
    public void Register(IModuleRegistry registry)
    {
        ArgumentNullException.ThrowIfNull(registry);
        BudgetCommands.Register(registry, () => _node);
    }

    /// <inheritdoc/>
    public async Task StartAsync(CancellationToken stopping)
    {
        string path = Path.Combine(settings.Read<string>("node.data"), RunHistory.FileName);
        var runs = new RunHistory(
            BinaryPrimitives.ReadUInt64LittleEndian(RandomNumberGenerator.GetBytes(sizeof(ulong))), journal, () => cluster.ReadStatus().Id ?? "",
            content => RunFile.Write(path, content));
        if (File.Exists(path))
        {
            await journal.WhenSyncedAsync();
            if (!runs.Load(RunFile.Read(path)))
            {
                logger.LogWarning("{Path} is a copy or does not match the journal, so this node's shares of budgets are in doubt", path);
            }
        }

        _channel ??= peers.Open(Name, request => _node?.AnswerAsync(request) ?? Task.FromResult<byte[]?>(null));
        _node = new BudgetNode(_channel.Self, runs, journal, calls, _channel, tasks, time);
    }

    /// <inheritdoc/>
    public Task StopAsync()
    {
        _node = null;
        return Task.CompletedTask;
    }
}
