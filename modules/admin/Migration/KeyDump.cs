using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Administration.Migration;

/// <summary>The DUMP payload of a key. Its length is sent first, so a long one waits in a scratch file.</summary>
internal sealed class KeyDump(KeyspaceCall keyspace) : IDisposable
{
    private ulong _checksum;

    public Stream Bytes { get; private set; } = new MemoryStream();

    /// <exception cref="IOException">The scratch file failed.</exception>
    public void Write(Key key, RdbForm form)
    {
        var value = new RdbWriter { Sink = Append };
        form.Write(key, value);
        Append(RdbPayload.SealRest(value, _checksum));
        Bytes.Flush();
    }

    public void Dispose() => Bytes.Dispose();

    private void Append(ReadOnlySpan<byte> part)
    {
        if (Bytes is MemoryStream buffered && buffered.Length + part.Length > keyspace.WorkingBytes / 4)
        {
            Bytes = keyspace.CreateScratchFile();
            buffered.WriteTo(Bytes);
        }

        Bytes.Write(part);
        _checksum = Crc64.Append(_checksum, part);
    }
}
