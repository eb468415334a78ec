using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Services;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Services;

internal sealed class CommandBatch(Transaction transaction) : ICommandBatch
{
    public Transaction Transaction => transaction;

    public int Count => transaction.Count;

    public long Bytes => transaction.Bytes;

    public void Add(CommandSpec command, CommandArgs args) => transaction.Add(command, args);

    public void Clear() => transaction.Clear();

    public CommandSpec CommandAt(int index) => transaction.CommandAt(index);

    public CommandArgs ArgsAt(int index) => transaction.ArgsAt(index);

    public byte[]? ErrorAt(int index) => transaction.ResultAt(index).Error;

    public void Refuse(int index, ReadOnlySpan<byte> message) => transaction.Refuse(index, message);
}
