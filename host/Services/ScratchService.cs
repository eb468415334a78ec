using Marekvs.Abstractions;
using Marekvs.Abstractions.Services;
using Marekvs.Host.State;

namespace Marekvs.Host.Services;

internal sealed class ScratchService(NodeKeyspace data) : IScratchSpace
{
    public long WorkingBytes => Limits.WorkingBytes(data.Keyspace.MemoryMax);

    public Stream CreateFile() => data.Keyspace.TryCreateScratchFile(freeBytesMin: WorkingBytes) ?? throw new IOException("the disk is nearly full");
}
