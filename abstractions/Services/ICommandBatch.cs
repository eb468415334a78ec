using Marekvs.Abstractions.Commands;

namespace Marekvs.Abstractions.Services;

/// <summary>Commands that run as one transaction.</summary>
public interface ICommandBatch
{
    /// <summary>The number of commands.</summary>
    int Count { get; }

    /// <summary>The size of all arguments.</summary>
    long Bytes { get; }

    /// <summary>Appends a command with a valid arity, and copies its arguments.</summary>
    void Add(CommandSpec command, CommandArgs args);

    /// <summary>Removes all commands.</summary>
    void Clear();

    /// <summary>A command's descriptor.</summary>
    CommandSpec CommandAt(int index);

    /// <summary>A command's arguments.</summary>
    CommandArgs ArgsAt(int index);

    /// <summary>The error that a command returned in the last run, or null.</summary>
    byte[]? ErrorAt(int index);

    /// <summary>Answers a command with an error instead of running it.</summary>
    void Refuse(int index, ReadOnlySpan<byte> message);
}
