using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Abstractions.Propagation;

/// <summary>Commands for replicas, written word by word. Each ends where the next begins.</summary>
/// <param name="placeholder">See <see cref="Placeholder"/>.</param>
public sealed class ReplicaCommands(ReadOnlyMemory<byte> placeholder = default)
{
    /// <summary>A command is not extended beyond so many bytes.</summary>
    private const int ExtendedBytesMax = 64 * 1024;

    private readonly RespWriter _bytes = new(capacity: 256);
    private string? _open;
    private int _openedAt;
    private int _words;

    /// <summary>A value that no client knows, to mark a place that commands can name only by its value.</summary>
    public ReadOnlySpan<byte> Placeholder => placeholder.Span;

    /// <summary>How many there are.</summary>
    public int Count { get; private set; }

    /// <summary>Begins a command.</summary>
    /// <param name="name">Its name.</param>
    public ReplicaCommands Begin(string name)
    {
        End();
        (_open, _openedAt, _words) = (name, _bytes.Length, 1);
        Count++;
        _bytes.Bulk(name);
        return this;
    }

    /// <summary>Begins a command whose first argument is a key.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="key">The key.</param>
    public ReplicaCommands Begin(string name, Key key) => Begin(name).Add(key.Name);

    /// <summary>Goes on with the last command if it has this name and is not long yet, else begins one.</summary>
    /// <param name="name">A command that takes any number of elements.</param>
    /// <param name="key">The key; that of the last command, unless it has ended.</param>
    public ReplicaCommands Extend(string name, Key key) =>
        _open == name && _bytes.Length - _openedAt < ExtendedBytesMax ? this : Begin(name, key);

    /// <summary>Adds an argument.</summary>
    /// <param name="word">The argument.</param>
    public ReplicaCommands Add(scoped ReadOnlySpan<byte> word)
    {
        _bytes.Bulk(word);
        _words++;
        return this;
    }

    /// <summary>Adds an argument.</summary>
    /// <param name="number">The argument.</param>
    public ReplicaCommands Add(long number)
    {
        _bytes.BulkInteger(number);
        _words++;
        return this;
    }

    /// <summary>Writes the command that gives a key its time to live, if it has one.</summary>
    /// <param name="key">The key.</param>
    public void Expire(Key key)
    {
        if (key.Deadline != Cell.NoDeadline)
        {
            Begin("PEXPIREAT", key).Add(key.Deadline);
        }
    }

    /// <summary>Writes the commands that replace a key as a whole, or that delete it if the RDB format cannot hold it.</summary>
    /// <param name="key">An existing key whose type has an <see cref="KeyType.Rdb"/>.</param>
    /// <returns>False if only a file can hold it.</returns>
    public bool TryRestore(Key key)
    {
        RdbForm form = key.Type!.Rdb!;
        if (form.DescribeObstacle(key, isStreamed: false) is not null)
        {
            Begin("DEL", key);
            return form.DescribeObstacle(key, isStreamed: true) is not null;
        }

        var dump = new RdbWriter();
        form.Write(key, dump);
        Begin("RESTORE", key).Add(0).Add(RdbPayload.Seal(dump)).Add("REPLACE"u8).Expire(key);
        return true;
    }

    /// <summary>Ends the last command.</summary>
    /// <returns>All of them; valid until the next write.</returns>
    public ReadOnlySpan<byte> End()
    {
        if (_open is not null)
        {
            _bytes.ArraySince(_openedAt, _words);
            _open = null;
        }

        return _bytes.Written;
    }

    /// <summary>Forgets all.</summary>
    public void Clear()
    {
        _bytes.Clear();
        (_open, Count) = (null, 0);
    }
}
