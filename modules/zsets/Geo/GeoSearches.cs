using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Zsets.Geo;

/// <summary>GEOSEARCH and GEORADIUS with their relatives.</summary>
internal static class GeoSearches
{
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

        List<Found> found = zset.Exists && query.Shape is { } shape
            ? Find(zset, shape, query.TakesAny ? query.Count : long.MaxValue)
            : [];
        IEnumerable<Found> sorted = query.Order switch
        {
            > 0 => found.OrderBy(place => place.Distance),
            < 0 => found.OrderByDescending(place => place.Distance),
            _ => found,
        };
        List<Found> chosen = [.. query.Count > 0 ? sorted.Take((int)Math.Min(query.Count, int.MaxValue)) : sorted];
        if (query.StoreAt == 0)
        {
            Write(call.Writer, query, chosen);
            return Reply.Written;
        }

        var members = new ScoredMembers();
        foreach (Found place in chosen)
        {
            members.Add(place.Member, query.StoresDistance ? place.Distance / query.Unit : place.Score);
        }

        string name = form.IsSearch ? "geosearchstore" : "georadiusstore";
        return ZsetStore.Replace(call, call.Args[query.StoreAt], members, name);
    }

    private static List<Found> Find(Zset zset, GeoShape shape, long most)
    {
        var found = new List<Found>();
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
            while (found.Count < most && walk.MoveNext())
            {
                var cell = GeoCell.Of(walk.Score);
                if (window.Has(cell.Number) && shape.Has(cell.Center, out double distance))
                {
                    found.Add(new Found(walk.Member.ToArray(), walk.Score, cell, distance));
                }
            }
        }

        return found;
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

    private sealed record Found(byte[] Member, double Score, GeoCell Cell, double Distance);
}
