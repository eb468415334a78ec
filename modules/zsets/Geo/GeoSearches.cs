using System.Buffers.Binary;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Zsets.Geo;

/// <summary>GEOSEARCH and GEORADIUS with their relatives.</summary>
internal static class GeoSearches
{
    private const int SortedAtLeast = 16;

    private static readonly GeoForm PointForm = new(KeyAt: 1, OptionsAt: 6, IsSearch: false, MayStore: true);
    private static readonly GeoForm MemberForm = new(KeyAt: 1, OptionsAt: 5, IsSearch: false, MayStore: true);
    private static readonly GeoForm SearchForm = new(KeyAt: 1, OptionsAt: 2, IsSearch: true, MayStore: false);
    private static readonly GeoForm StoreForm = new(KeyAt: 2, OptionsAt: 3, IsSearch: true, MayStore: true);

    internal static Reply AroundPoint(in CommandCall call) => Run(call, PointForm);

    internal static Reply AroundPointReadOnly(in CommandCall call) => Run(call, PointForm with { MayStore = false });

    internal static Reply AroundMember(in CommandCall call) => Run(call, MemberForm);

    internal static Reply AroundMemberReadOnly(in CommandCall call) => Run(call, MemberForm with { MayStore = false });

    internal static Reply Search(in CommandCall call) => Run(call, SearchForm);

    internal static Reply Store(in CommandCall call) => Run(call, StoreForm);

    private static Reply Run(in CommandCall call, GeoForm form)
    {
        if (!Zset.TryOpen(call, call.Args[form.KeyAt], out Zset zset))
        {
            return Reply.WrongType;
        }

        if (!GeoQuery.TryParse(call.Args, form, zset, out GeoQuery query, out Reply error))
        {
            return error;
        }

        if (query.StoreAt == 0)
        {
            Write(call.Writer, query, Choose(zset, query, bytesMax: long.MaxValue)!);
            return Reply.Written;
        }

        var store = new ZsetStore(call, call.Args[query.StoreAt]);
        bool Store(Found place)
        {
            store.Add(place.Member, query.StoresDistance ? place.Distance / query.Unit : place.Score);
            return true;
        }

        if (query.Count == 0 || query.Count >= zset.Count || query.TakesAny)
        {
            // All that is found is stored, so its order does not matter.
            Find(zset, query, Store);
        }
        else if (Choose(zset, query, call.Keyspace.WorkingBytes) is { } places)
        {
            _ = places.TrueForAll(Store);
        }
        else
        {
            // About half of the places that exceeded the working memory belong to the result.
            store.Expect(query.Count, call.Keyspace.WorkingBytes / 2);
            FindFirst(zset, query, Store);
        }

        return store.Complete(form.IsSearch ? "geosearchstore" : "georadiusstore");
    }

    /// <summary>The result in its order. With COUNT, it holds about twice that many places.</summary>
    /// <returns>Null if they exceed <paramref name="bytesMax"/>.</returns>
    private static List<Found>? Choose(Zset zset, GeoQuery query, long bytesMax)
    {
        int wanted = query.Count is > 0 and < int.MaxValue ? (int)query.Count : int.MaxValue;
        List<Found> found = [];
        (double cutoff, long bytes) = (double.PositiveInfinity, 0);
        List<Found> Best() => query.Order == 0 ? found : [.. found.OrderBy(place => query.Order * place.Distance).Take(wanted)];
        Find(zset, query, place =>
        {
            if (query.Order * place.Distance < cutoff)
            {
                found.Add(place);
                bytes += place.Bytes;
            }

            if (found.Count >= (2L * wanted) + SortedAtLeast)
            {
                found = Best();
                (cutoff, bytes) = (query.Order * found[^1].Distance, found.Sum(static kept => kept.Bytes));
            }

            return bytes <= bytesMax;
        });
        return bytes <= bytesMax ? Best() : null;
    }

    /// <summary>Visits the places that <see cref="Choose"/> would return, in any order, without holding them. One search sorts their
    /// distances on disk to find that of the last place, and a second one takes the places up to it.</summary>
    private static void FindFirst(Zset zset, GeoQuery query, Predicate<Found> visit)
    {
        ulong RankOf(Found place) => Score.OrderOf(query.Order * place.Distance);
        using var scratch = new Operands(zset.Key);
        long number = 0;
        Find(zset, query, place =>
        {
            // The names only keep equal distances apart.
            byte[] name = new byte[sizeof(long)];
            BinaryPrimitives.WriteInt64LittleEndian(name, number++);
            scratch.AddToSort(RankOf(place), name);
            return true;
        });

        (ulong last, long ties, long left) = (0, 0, 0);
        for (ElementCursor sorted = scratch.Sort(); left < query.Count && sorted.MoveNext(); left++)
        {
            (last, ties) = (sorted.Position, sorted.Position == last ? ties + 1 : 1);
        }

        // While a large result is built, peers may have added places since.
        Find(zset, query, place => RankOf(place) > last || (RankOf(place) == last && --ties < 0) || (--left >= 0 && visit(place)));
    }

    /// <summary>Visits the places in the query's shape until the visitor returns false.</summary>
    private static void Find(Zset zset, GeoQuery query, Predicate<Found> visit)
    {
        if (!zset.Exists || query.Shape is not { } shape)
        {
            return;
        }

        long left = query.TakesAny ? query.Count : long.MaxValue;
        var window = GeoWindow.Around(shape);
        foreach (GeoCell covering in GeoCover.Of(shape))
        {
            GeoWindow part = window.Within(covering);
            if (part.IsEmpty)
            {
                continue;
            }

            var range = new IndexRange(
                IndexRange.Point(Score.OrderOf(part.First)), IndexRange.Point(Score.OrderOf(part.Last + 1)));
            var walk = new RangeWalk(zset.Walk(range.Low), long.MaxValue, range);
            while (left > 0 && walk.MoveNext())
            {
                var cell = GeoCell.Of(walk.Score);
                if (window.Has(cell.Number) && shape.Has(cell.Center, out double distance))
                {
                    left = visit(new Found(walk.Member.ToArray(), walk.Score, cell, distance)) ? left - 1 : 0;
                }
            }
        }
    }

    private static void Write(RespWriter writer, GeoQuery query, List<Found> places)
    {
        int extras = (query.WithDistance ? 1 : 0) + (query.WithHash ? 1 : 0) + (query.WithPoint ? 1 : 0);
        writer.Array(places.Count);
        foreach (Found place in places)
        {
            if (extras > 0)
            {
                writer.Array(1 + extras);
            }

            writer.Bulk(place.Member);
            if (query.WithDistance)
            {
                GeoText.WriteDistance(writer, place.Distance / query.Unit);
            }

            if (query.WithHash)
            {
                writer.Integer((long)place.Cell.Number);
            }

            if (query.WithPoint)
            {
                GeoText.WritePoint(writer, place.Cell.Center);
            }
        }
    }

    private sealed record Found(byte[] Member, double Score, GeoCell Cell, double Distance)
    {
        private const int ObjectBytes = 128;

        public long Bytes => ObjectBytes + Member.Length;
    }
}
