using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>Turns the failure of a run file into a message that says what to do.</summary>
internal static class RunFailure
{
    public static bool Is(Exception e) => e is IOException or UnauthorizedAccessException or InvalidDataException;

    /// <remarks>A <see cref="RecordFormatException"/> as the cause tells clients that data is damaged.</remarks>
    public static StorageException At(string action, IRunFiles files, Exception cause) =>
        cause is RunDamageException or InvalidDataException or EndOfStreamException or FileNotFoundException
            ? new StorageException(
                $"rocksdb in {files.Path} {action}: {cause.Message.TrimEnd('.')}. {RocksDbFailure.DamageAdvice}",
                cause is RunDamageException ? new RecordFormatException(cause.Message) : cause)
            : RocksDbFailure.At(action, files.Path, cause);
}
