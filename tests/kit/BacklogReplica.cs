using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Modules;
using Marekvs.Storage.Engine;

namespace Marekvs.Testing;

/// <summary>Stands in for a Redis replica of an empty keyspace, for types that the tests' Redis lacks.</summary>
public sealed class BacklogReplica : IAsyncDisposable
{
    private readonly ReplicationBacklog _backlog = new(0, "placeholder"u8.ToArray(), static () => (0, long.MaxValue));
    private readonly ReplicationBacklog.Cursor _cursor;
    private readonly Keyspace _master;

    public BacklogReplica(Keyspace master, params ReadOnlySpan<IModule> modules)
    {
        (_master, _cursor) = (master, _backlog.Open(from: null)!);
        master.Export.TakeSnapshot(() => _backlog, CancellationToken.None)!.Dispose();
        Runner = new KeyspaceRunner(modules);
    }

    public KeyspaceRunner Runner { get; }

    /// <summary>Whether a command may change nothing, as when the replica has derived the same change itself.</summary>
    public bool AllowsNoEffect { get; init; }

    /// <summary>Runs what the master has sent since the last time. A command that fails or changes nothing fails the test.</summary>
    /// <returns>The commands, each as its words with spaces between.</returns>
    public async Task<List<string>> CatchUpAsync()
    {
        _master.Data.RangeSweeps.FinishAll();
        Assert.IsNull(_backlog.Ending, _backlog.Ending);
        byte[] bytes = new byte[_backlog.Offset - _cursor.Offset];
        for (int read = 0; read < bytes.Length;)
        {
            read += await _cursor.ReadAsync(bytes.AsMemory(read), CancellationToken.None);
        }

        List<string> commands = [];
        foreach (string[] words in Parse(Encoding.Latin1.GetString(bytes)).Where(static words => words[0] is not ("MULTI" or "EXEC" or "SELECT")))
        {
            commands.Add(string.Join(' ', words));
            string reply = Runner.Connection.RunArguments(words);
            Assert.IsFalse(reply[0] == '-' || (!AllowsNoEffect && reply is "$-1\r\n" or ":0\r\n"), $"{string.Join(' ', words.Take(3))}: {reply}");
        }

        return commands;
    }

    public ValueTask DisposeAsync()
    {
        _cursor.Dispose();
        return Runner.DisposeAsync();
    }

    private static IEnumerable<string[]> Parse(string stream)
    {
        for (int at = 0; at < stream.Length;)
        {
            string[] words = new string[ReadLength(stream, ref at)];
            for (int i = 0; i < words.Length; i++)
            {
                int length = ReadLength(stream, ref at);
                (words[i], at) = (stream.Substring(at, length), at + length + 2);
            }

            yield return words;
        }
    }

    private static int ReadLength(string stream, ref int at)
    {
        (int start, at) = (at + 1, stream.IndexOf('\n', at) + 1);
        return int.Parse(stream.AsSpan(start..(at - 2)), CultureInfo.InvariantCulture);
    }
}
