using System.IO.Hashing;
using Marekvs.Abstractions.Hosting;
using Marekvs.Hnsw;
using Marekvs.Modules.VectorSets.Records;

namespace Marekvs.Modules.VectorSets.Graphs;

/// <summary>The graph of one vector set on this node. Nodes are labelled with the names of their elements.</summary>
/// <remarks>Only the indexer edits it. Searches hold <see cref="Lock"/>, and exports pin it instead, because they take long.
/// The lock is taken after the key's.</remarks>
internal sealed class StoredGraph(INodeIndex index, byte[] headerKey, GraphHeader header, NodeCache cache)
{
    private int _pins;
    private TaskCompletionSource? _unpinned;

    public GraphHeader Header { get; private set; } = header;

    public HnswGraph Hnsw { get; } = new(header.Shape.Space, header.Shape.GraphM, StoredVector.DefaultEf, cache);

    public FairLock Lock { get; } = new();

    /// <summary>It has 62 bits, because a Redis that loads it counts on from the highest ID.</summary>
    public static ulong IdOf(ReadOnlySpan<byte> name) => (XxHash3.HashToUInt64(name) >> 2) + 1;

    public GraphRows OpenRows(Action? beforeRead = null) => new(index, Header.Number, beforeRead);

    /// <summary>Applies an edit, which returns the new header.</summary>
    /// <returns>Null if it was applied; otherwise what to wait for before trying again.</returns>
    public Task? TryEdit(Func<GraphRows, GraphHeader> edit)
    {
        Lock.TryEnter(mayWait: true);
        try
        {
            if (_pins > 0)
            {
                return (_unpinned ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }

            GraphRows rows = OpenRows();
            GraphHeader edited = edit(rows);
            rows.Written[headerKey] = edited.ToRow();
            index.Write(rows.Written);
            Header = edited;
            return null;
        }
        catch
        {
            Hnsw.ForgetCached();
            throw;
        }
        finally
        {
            Lock.Exit();
        }
    }

    /// <summary>Keeps the rows as they are until <see cref="Unpin"/>. False if they are gone.</summary>
    public bool TryPin()
    {
        Lock.TryEnter(mayWait: true);
        bool exists = Header.State != GraphState.Dropped;
        _pins += exists ? 1 : 0;
        Lock.Exit();
        return exists;
    }

    public void Unpin()
    {
        Lock.TryEnter(mayWait: true);
        if (--_pins == 0)
        {
            _unpinned?.SetResult();
            _unpinned = null;
        }

        Lock.Exit();
    }
}
