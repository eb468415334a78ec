using System.Text;

namespace Marekvs.Modules.VectorSets.Records;

/// <summary>Ends a command with an error reply.</summary>
internal sealed class VectorCommandException(byte[] reply) : Exception(Encoding.UTF8.GetString(reply))
{
    public VectorCommandException(string reply)
        : this(Encoding.UTF8.GetBytes(reply))
    {
    }

    public byte[] Reply => reply;
}
