using Marekvs.Abstractions.Commands;
using Marekvs.Modules.RedisReplication.Following;
using Marekvs.Modules.RedisReplication.RdbReading;

namespace Marekvs.Modules.RedisReplication.Import;

/// <summary>Brings one file into a running node, as a client.</summary>
internal sealed class FileImport : IDisposable
{
    private static readonly TimeSpan SaveEvery = TimeSpan.FromSeconds(5);

    private readonly RdbSource _source;
    private readonly ServerConnection _node;
    private readonly ImportProgress _progress;
    private readonly Terminal _terminal;
    private readonly CommandPipeline _pipeline;
    private readonly RdbCommands _commands;
    private readonly long _began;
    private long _savedAt;
    private long _refused;

    /// <param name="source">The file.</param>
    /// <param name="node">The target.</param>
    /// <param name="progress">What is done.</param>
    /// <param name="terminal">Shows that.</param>
    /// <param name="mayLoad">Whether to offer strings to the node's <see cref="LoadModule"/>.</param>
    public FileImport(RdbSource source, ServerConnection node, ImportProgress progress, Terminal terminal, bool mayLoad)
    {
        (_source, _node, _progress, _terminal) = (source, node, progress, terminal);
        _pipeline = new CommandPipeline(node, NoteRefused);
        _commands = new RdbCommands(source.File, Send, source.Survey.OwnsSlot, source.Survey.ReadsModule, mayLoad ? TryLoad : null)
        {
            SortSpace = SortSpace.In(Path.GetTempPath()),
            Sorting = ReportProgress,
        };
        _began = _savedAt = terminal.Time.GetTimestamp();
    }

    private TimeSpan Elapsed => _terminal.Time.GetElapsedTime(_began);

    /// <returns>Whether nothing was left out.</returns>
    /// <exception cref="IOException">It broke off; the message says where.</exception>
    public bool Run()
    {
        (long skipped, _refused) = _progress[_source];
        RdbSurvey survey = _source.Survey;
        try
        {
            _commands.Send(skipped);
            Save();
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            throw new IOException(
                $"{_source.Name}: {e.Message}\nThe first {_progress[_source].Items:N0} of its {survey.Keys + survey.Libraries:N0} keys and " +
                "libraries were imported. Later ones may be partly imported; continue with --resume.",
                e);
        }

        _terminal.Tell(
            $"{_source.Name}: {survey.Keys:N0} keys{Remark(survey.KeysExpired, "of them expired")}{Remark(survey.Libraries, "libraries")}" +
            $"{Remark(skipped, "done before")}{Remark(_refused, "commands refused")}, in {Elapsed.TotalSeconds:N1} s");
        foreach ((string what, long count) in survey.ModuleAux)
        {
            _terminal.Complain($"{_source.Name}: skipped ({count:N0}): {what}");
        }

        foreach ((string what, long count) in survey.LeftOut)
        {
            _terminal.Complain($"{_source.Name}: left out ({count:N0}): {what}");
        }

        return _refused + survey.LeftOut.Count == 0;
    }

    public void Dispose() => _commands.Dispose();

    private static string Remark(long count, string what) => count == 0 ? "" : $", {count:N0} {what}";

    private void Send(CommandArgs args)
    {
        if (_pipeline.Add(args))
        {
            ReportProgress();
        }
    }

    /// <remarks>If a node fails a load with an error, the commands that replace it will report the cause.</remarks>
    private bool TryLoad(ReadOnlySpan<byte> strings)
    {
        _pipeline.Drain();
        bool isLoaded = _node.Ask(LoadModule.Command, strings) == ":1";
        ReportProgress();
        return isLoaded;
    }

    /// <remarks>Saving also keeps the connection from being closed as idle.</remarks>
    private void ReportProgress()
    {
        _terminal.Show(new TransferProgress(_commands.Position, _source.File.Length, _commands.Items, Elapsed));
        if (_terminal.Time.GetElapsedTime(_savedAt) >= SaveEvery)
        {
            Save();
        }
    }

    private void Save()
    {
        // What a loss of power could still take must be sent again.
        _pipeline.Drain();
        _node.Send("WAITAOF", "1", "0", "0");
        if (_node.ReadError() is { } error)
        {
            throw new IOException($"{_node.Address} refuses WAITAOF: {error}");
        }

        _progress.Save(_source, new ImportProgress.Mark(_commands.ItemsSent, _refused));
        _savedAt = _terminal.Time.GetTimestamp();
    }

    /// <summary>What is wrong with one value does not hold up the others; what is wrong with the node does.</summary>
    private void NoteRefused(string command, string error)
    {
        if (!error.StartsWith("ERR ", StringComparison.Ordinal) || MasterCalls.IsPassing(error))
        {
            throw new IOException($"{_node.Address} refuses {command}: {error}");
        }

        _refused++;
        _terminal.Complain($"{_source.Name}: left out: {command}: {error}");
    }
}
