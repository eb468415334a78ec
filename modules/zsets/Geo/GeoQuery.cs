using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Zsets.Geo;

/// <summary>What a search for places is to find, and how it is to be answered.</summary>
internal sealed class GeoQuery
{
    private const int CornersMin = 3;

    private readonly GeoForm _form;
    private GeoPoint? _center;
    private Func<GeoPoint, GeoShape>? _shapeAt;
    private GeoPolygon? _polygon;
    private bool _isFromMember;
    private bool _isFromPoint;
    private bool _isBox;

    private GeoQuery(GeoForm form) => (_form, StoreAt) = (form, form is { IsSearch: true, MayStore: true } ? 1 : 0);

    /// <summary>Where to look; null around a member of a sorted set that does not exist.</summary>
    internal GeoShape? Shape => _polygon ?? (_center is { } center ? _shapeAt!(center) : null);

    /// <summary>Metres in the client's unit.</summary>
    internal double Unit { get; private set; } = 1;

    internal bool WithDistance { get; private set; }

    internal bool WithHash { get; private set; }

    internal bool WithPoint { get; private set; }

    /// <summary>1 for the nearest first, -1 for the farthest, 0 for any order.</summary>
    internal int Order { get; private set; }

    /// <summary>How many are wanted at most; 0 for all.</summary>
    internal long Count { get; private set; }

    /// <summary>Whether any of them will do, and not only the nearest.</summary>
    internal bool TakesAny { get; private set; }

    /// <summary>Which argument is the key that takes the result; 0 for none.</summary>
    internal int StoreAt { get; private set; }

    /// <summary>Whether distances become the scores of what is stored.</summary>
    internal bool StoresDistance { get; private set; }

    /// <summary>Reads a query.</summary>
    /// <param name="args">The command.</param>
    /// <param name="form">How it is written.</param>
    /// <param name="zset">The sorted set, maybe absent.</param>
    /// <param name="query">The query.</param>
    /// <param name="error">What is wrong.</param>
    internal static bool TryParse(CommandArgs args, GeoForm form, Zset zset, out GeoQuery query, out Reply error)
    {
        query = new GeoQuery(form);
        error = default;
        if (!form.IsSearch && !query.TryReadCircle(args, zset, out error))
        {
            return false;
        }

        for (int at = form.OptionsAt; at < args.Count;)
        {
            int read = query.ReadOption(args, at, zset, out error);
            if (read == 0 || error.IsError)
            {
                error = error.IsError ? error : Reply.SyntaxError;
                return false;
            }

            at += read;
        }

        error = query.FindMistake(args);
        if (query is { Count: > 0, Order: 0, TakesAny: false })
        {
            query.Order = 1;
        }

        return !error.IsError;
    }

    /// <summary>What GEORADIUS and its relatives have before their options.</summary>
    private bool TryReadCircle(CommandArgs args, Zset zset, out Reply error)
    {
        error = default;
        return _form.IsAroundMember && !zset.Exists
            || ((_form.IsAroundMember ? TryReadMember(args[2], zset, out error) : TryReadPoint(args, 2, out error))
                && TryReadRadius(args, _form.OptionsAt - 2, out error));
    }

    /// <summary>Reads an option.</summary>
    /// <returns>How many arguments it has with its name; 0 when it is none.</returns>
    private int ReadOption(CommandArgs args, int at, Zset zset, out Reply error)
    {
        ReadOnlySpan<byte> word = args[at];
        int left = args.Count - at - 1;
        error = default;
        if (TryReadFlag(word))
        {
            return 1;
        }

        if (Is(word, "COUNT"u8) && left >= 1)
        {
            error = ReadCount(args[at + 1]);
            return 2;
        }

        if (_form is { IsSearch: false, MayStore: true } && left >= 1 &&
            (Is(word, "STORE"u8) || Is(word, "STOREDIST"u8)))
        {
            (StoreAt, StoresDistance) = (at + 1, Is(word, "STOREDIST"u8));
            return 2;
        }

        return _form.IsSearch && (_polygon is null || Is(word, "BYPOLYGON"u8)) ? ReadShape(args, at, left, zset, out error) : 0;
    }

    private bool TryReadFlag(ReadOnlySpan<byte> word)
    {
        bool withDistance = Is(word, "WITHDIST"u8);
        bool withHash = Is(word, "WITHHASH"u8);
        bool withPoint = Is(word, "WITHCOORD"u8);
        bool takesAny = Is(word, "ANY"u8);
        bool storesDistance = _form is { IsSearch: true, MayStore: true } && Is(word, "STOREDIST"u8);
        int order = Is(word, "ASC"u8) ? 1 : Is(word, "DESC"u8) ? -1 : 0;
        WithDistance |= withDistance;
        WithHash |= withHash;
        WithPoint |= withPoint;
        TakesAny |= takesAny;
        StoresDistance |= storesDistance;
        Order = order == 0 ? Order : order;
        return withDistance || withHash || withPoint || takesAny || storesDistance || order != 0;
    }

    private Reply ReadCount(ReadOnlySpan<byte> text)
    {
        bool isNumber = RedisNumber.TryParseInt64(text, out long count);
        Count = count;
        return !isNumber ? Reply.Error(RespErrors.NotInteger)
            : count <= 0 ? Reply.Error("ERR COUNT must be > 0"u8)
            : default;
    }

    private int ReadShape(CommandArgs args, int at, int left, Zset zset, out Reply error)
    {
        ReadOnlySpan<byte> word = args[at];
        error = default;
        if (Is(word, "FROMMEMBER"u8) && left >= 1 && !_isFromPoint)
        {
            _isFromMember = true;
            return !zset.Exists || TryReadMember(args[at + 1], zset, out error) ? 2 : 0;
        }

        if (Is(word, "FROMLONLAT"u8) && left >= 2 && !_isFromMember)
        {
            _isFromPoint = true;
            return TryReadPoint(args, at + 1, out error) ? 3 : 0;
        }

        if (Is(word, "BYRADIUS"u8) && left >= 2 && !_isBox)
        {
            return TryReadRadius(args, at + 1, out error) ? 3 : 0;
        }

        if (Is(word, "BYBOX"u8) && left >= 3 && (_isBox || _shapeAt is null))
        {
            _isBox = true;
            return TryReadBox(args, at + 1, out error) ? 4 : 0;
        }

        return Is(word, "BYPOLYGON"u8) && left >= 1 && !_isFromMember && !_isFromPoint && _shapeAt is null
            ? ReadPolygon(args, at + 1, out error)
            : 0;
    }

    private bool TryReadMember(ReadOnlySpan<byte> member, Zset zset, out Reply error)
    {
        bool isThere = zset.TryGetScore(member, out double score);
        _center = GeoCell.Of(score).Center;
        error = isThere ? default : Reply.Error("ERR could not decode requested zset member"u8);
        return isThere;
    }

    private bool TryReadPoint(CommandArgs args, int at, out Reply error)
    {
        bool isPoint = GeoText.TryParsePoint(args, at, out GeoPoint point, out error);
        _center = point;
        return isPoint;
    }

    private bool TryReadRadius(CommandArgs args, int at, out Reply error)
    {
        if (!RedisNumber.TryParseDouble(args[at], out double radius))
        {
            error = Reply.Error("ERR need numeric radius"u8);
            return false;
        }

        if (radius < 0)
        {
            error = Reply.Error("ERR radius cannot be negative"u8);
            return false;
        }

        bool isUnit = GeoText.TryParseUnit(args[at + 1], out double unit, out error);
        Unit = unit;
        _shapeAt = center => new GeoCircle(center, radius * unit);
        return isUnit;
    }

    private bool TryReadBox(CommandArgs args, int at, out Reply error)
    {
        if (!RedisNumber.TryParseDouble(args[at], out double width))
        {
            error = Reply.Error("ERR need numeric width"u8);
            return false;
        }

        if (!RedisNumber.TryParseDouble(args[at + 1], out double height))
        {
            error = Reply.Error("ERR need numeric height"u8);
            return false;
        }

        if (width < 0 || height < 0)
        {
            error = Reply.Error("ERR height or width cannot be negative"u8);
            return false;
        }

        bool isUnit = GeoText.TryParseUnit(args[at + 2], out double unit, out error);
        Unit = unit;
        _shapeAt = center => new GeoBox(center, width * unit, height * unit);
        return isUnit;
    }

    private int ReadPolygon(CommandArgs args, int at, out Reply error)
    {
        bool isNumber = RedisNumber.TryParseInt64(args[at], out long number);
        int first = at + 1;
        error = !isNumber ? Reply.Error("ERR invalid number of vertices"u8)
            : number < CornersMin || number > (args.Count - first) / 2
                ? Reply.Error("ERR GEOSEARCH BYPOLYGON must have at least 3 vertices"u8)
            : default;
        if (error.IsError)
        {
            return 0;
        }

        var corners = new GeoPoint[number];
        for (int i = 0; i < corners.Length; i++)
        {
            if (!GeoText.TryParsePoint(args, first + (2 * i), out corners[i], out error))
            {
                return 0;
            }
        }

        _polygon = new GeoPolygon(corners);
        return 2 + (2 * corners.Length);
    }

    private Reply FindMistake(CommandArgs args)
    {
        string name = Encoding.UTF8.GetString(args[0]);
        return StoreAt > 0 && (WithDistance || WithHash || WithPoint)
                ? Reply.Error((_form.IsSearch ? "ERR GEOSEARCHSTORE" : "ERR STORE option in GEORADIUS") +
                    " is not compatible with WITHDIST, WITHHASH and WITHCOORD options")
            : _form.IsSearch && _polygon is null && !_isFromMember && !_isFromPoint
                ? Reply.Error($"ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for {name}")
            : _form.IsSearch && _polygon is null && _shapeAt is null
                ? Reply.Error($"ERR exactly one of BYRADIUS and BYBOX can be specified for {name}")
            : TakesAny && Count == 0 ? Reply.Error("ERR the ANY argument requires COUNT argument"u8)
            : default;
    }

    private static bool Is(ReadOnlySpan<byte> word, ReadOnlySpan<byte> option) => Ascii.EqualsIgnoreCase(word, option);
}
