using Marekvs.Abstractions.Records;

namespace Marekvs.Abstractions.Services;

/// <summary>Room for the intermediate results of work that runs outside a <see cref="KeyspaceCall"/>, such as a query.</summary>
public interface IScratchSpace
{
    /// <inheritdoc cref="KeyspaceCall.WorkingBytes"/>
    long WorkingBytes { get; }

    /// <summary>Creates a seekable, unbuffered file on the data disk. Disposing it deletes it.</summary>
    /// <exception cref="IOException">It cannot be created.</exception>
    Stream CreateFile();
}
