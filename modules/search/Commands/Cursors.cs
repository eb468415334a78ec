using System.Globalization;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Resp;
using Marekvs.Modules.Search.Distribution;
using Marekvs.Modules.Search.Planning;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Commands;

/// <summary>The cursors of FT.AGGREGATE. Each lives on the node that opened it, and reads the other nodes' results as far as its client does.</summary>
internal sealed class Cursors(TimeProvider time)
{
    private readonly IdleTable<Cursor> _open = new("cursors", Limits.SearchCursorsMax, time);

    public int Count => _open.Count;

    public void RemoveIdle() => _open.RemoveIdle().ForEach(static cursor => cursor.Close());

    /// <summary>Answers with the first rows. The cursor now owns its source and its budget.</summary>
    public async Task OpenAsync(Cursor cursor, RespWriter reply)
    {
        long id = 0;
        try
        {
            id = _open.Add(cursor, cursor.Options.Idle);
        }
        finally
        {
            (id == 0 ? cursor : null)?.Close();
        }

        await ReadAsync(id, cursor, cursor.Options.Count, reply, cursor.Budget.Cancellation);
    }

    /// <summary>FT.CURSOR READ.</summary>
    public Reply Read(in CommandCall call)
    {
        var args = new Arguments(Arguments.Copy(call.Args)[2..]);
        long id = args.Integer("the cursor", max: long.MaxValue);
        long count = args.Accept("COUNT") ? args.Integer("COUNT") : 0;
        args.ExpectEnd();
        Cursor cursor = Find(id, call.Session) ?? throw new QueryException(string.Create(CultureInfo.InvariantCulture, $"Cursor not found, id: {id}"));
        return call.ReplyLater((reply, cancellation) => ReadAsync(id, cursor, count > 0 ? (int)count : cursor.Options.Count, reply, cancellation));
    }

    /// <summary>FT.CURSOR DEL.</summary>
    public Reply Delete(in CommandCall call)
    {
        long id = Arguments.ParseInteger(ByteText.Of(call.Args[3]), "the cursor", min: 0, long.MaxValue);
        _ = Find(id, call.Session) ?? throw new QueryException("Cursor does not exist");
        _open.Remove(id)?.Close();
        return Reply.Ok;
    }

    /// <summary>Its rows were filtered for one user's keys.</summary>
    private Cursor? Find(long id, ISession session) => _open.Use(id) is { } cursor && cursor.Access.IsSameAs(KeyAccess.Of(session, forWriting: false)) ? cursor : null;

    private async Task ReadAsync(long id, Cursor cursor, int count, RespWriter reply, CancellationToken cancellation)
    {
        if (Interlocked.Exchange(ref cursor.IsBusy, true))
        {
            throw Errors.Of("Cursor is busy");
        }

        bool hasMore = false;
        try
        {
            cursor.Budget.Restart(cancellation);
            cursor.Source.KeepAlive();
            List<Row> rows = [];
            long bytes = 0;
            while (rows.Count < count && await cursor.Rows.MoveNextAsync())
            {
                rows.Add(cursor.Rows.Current);
                cursor.Budget.Hold(rows[^1].Bytes);
                bytes += rows[^1].Bytes;
            }

            cursor.Budget.Hold(-bytes);
            reply.Array(2);
            reply.AggregateResults(cursor.Budget.Total ?? rows.Count, rows);
            reply.Integer(rows.Count == count ? id : 0);
            hasMore = rows.Count == count;
        }
        finally
        {
            Volatile.Write(ref cursor.IsBusy, false);
            (hasMore ? null : _open.Remove(id))?.Close();
        }
    }
}

internal sealed record Cursor(GatheredRows Source, IAsyncEnumerator<Row> Rows, QueryBudget Budget, CursorOptions Options, KeyAccess Access)
{
    private bool _isBusy;

    public ref bool IsBusy => ref _isBusy;

    public void Close()
    {
        Source.Dispose();
        Budget.Dispose();
    }
}
