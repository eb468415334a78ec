using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Modules.Search.Indexing;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Distribution;

/// <summary>One node's result of a request. Its rows are computed as they are read.</summary>
/// <param name="Reader">Has the budget, and knows whether the share is still here.</param>
/// <param name="Rows">The rows.</param>
/// <param name="Summarize">Called after each page.</param>
internal sealed record ShardResult(IndexReader Reader, IAsyncEnumerable<Row> Rows, Func<ShardSummary> Summarize);

/// <summary>Sends this node's results in pages. A result with more pages stays until its coordinator closes it, or stops asking.</summary>
internal sealed class ShardServer(Func<ShardRequest, PartitionQuery, CancellationToken, Task<ShardResult>> run, TimeProvider time)
{
    /// <summary>A coordinator tells a node this often that it still reads, perhaps from other nodes.</summary>
    public static readonly TimeSpan KeepAliveInterval = TimeSpan.FromMinutes(1);

    private const int PageBytes = 256 * 1024;
    private const int PageBytesMax = Limits.QueryAnswerBytesMax / 2;

    private static readonly TimeSpan IdleMax = TimeSpan.FromSeconds(Limits.SearchCursorIdleSeconds) + (2 * KeepAliveInterval);

    private readonly IdleTable<PagedResult> _streams = new("open results", 4 * Limits.SearchCursorsMax, time);

    public void RemoveIdle() => _streams.RemoveIdle().ForEach(static result => result.Close());

    public async Task<byte[]> AnswerAsync(PartitionQuery query, CancellationToken cancellation)
    {
        if (query.Request.Span is not [>= (byte)RequestKind.NextPage, ..])
        {
            var result = new PagedResult(await run(ShardRequest.Read(query.Request.Span), query, cancellation), query.Node);
            long kept = 0;
            try
            {
                ShardPage first = await result.ReadAsync(page: 0, cancellation);
                kept = result.HasMore ? _streams.Add(result, IdleMax) : 0;
                return (first with { Stream = kept }).Encode();
            }
            finally
            {
                (kept == 0 ? result : null)?.Close();
            }
        }

        var reader = new RecordReader(query.Request.Span);
        (var kind, long id, uint number) = ((RequestKind)reader.ReadByte(), reader.ReadInt64(), reader.ReadUInt32());
        PagedResult? stream = kind == RequestKind.Close ? _streams.Remove(id) : _streams.Use(id);
        if (kind != RequestKind.NextPage)
        {
            (kind == RequestKind.Close ? stream : null)?.Close();
            return [];
        }

        ShardPage next = await (stream ?? throw Errors.IndexChanged).ReadAsync(number, cancellation);
        return (next with { Stream = stream.HasMore ? id : 0 }).Encode();
    }

    private sealed class PagedResult(ShardResult result, ushort node)
    {
        private readonly IAsyncEnumerator<Row> _rows = result.Rows.GetAsyncEnumerator();
        private readonly Lock _lock = new();
        private (uint Number, Task<ShardPage> Page)? _latest;
        private ReadOnlyMemory<byte> _unsent;
        private bool _hasEnded;

        public bool HasMore => !_hasEnded || !_unsent.IsEmpty;

        public void Close() => result.Reader.Budget.Dispose();

        /// <summary>A request may come twice, and then gets the same page.</summary>
        public Task<ShardPage> ReadAsync(uint page, CancellationToken cancellation)
        {
            lock (_lock)
            {
                if (_latest is not { } latest || (page == latest.Number + 1 && latest.Page.IsCompletedSuccessfully))
                {
                    _latest = (page, FillAsync(isFirst: page == 0, cancellation));
                }

                return _latest.Value.Number == page ? _latest.Value.Page : throw Errors.IndexChanged;
            }
        }

        private async Task<ShardPage> FillAsync(bool isFirst, CancellationToken cancellation)
        {
            if (_unsent.IsEmpty)
            {
                _ = isFirst ? null : result.Reader.Budget.Restart(cancellation);
                var rows = new RecordWriter { Room = HeapRoom.OfProcess };
                while (rows.Length < PageBytes && !(_hasEnded = !await _rows.MoveNextAsync()))
                {
                    _rows.Current.Write(rows);
                }

                result.Reader.Verify();
                _unsent = rows.WrittenMemory;
            }

            ReadOnlyMemory<byte> sent = _unsent[..Math.Min(_unsent.Length, PageBytesMax)];
            _unsent = _unsent[sent.Length..];
            return new ShardPage(node, Stream: 0, result.Summarize(), EndsInRow: !_unsent.IsEmpty, sent);
        }
    }
}
