using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Strings;

/// <summary>INCREX: adds between bounds and gives a time to live, which makes a rate limiter of one command.</summary>
internal static class BoundedCounters
{
    internal static Reply Increment(in CommandCall call)
    {
        // A wrong amount is told before a wrong word behind it.
        bool isParsed = BoundedOptions.TryParse(call.Args, out BoundedOptions options);
        if (!TryReadAmount(call.Args, options, out CounterSum amount, out Reply error) || !isParsed ||
            !TryReadBounds(call.Args, options, out Bounds bounds, out error))
        {
            return error.IsError ? error : Reply.SyntaxError;
        }

        if (options.OnlyFirstExpiry && options.Expiry == ExpiryForm.None)
        {
            return Reply.Error("ERR ENX flag requires an expiration"u8);
        }

        long deadline = Cell.NoDeadline;
        if (options.Expiry != ExpiryForm.None &&
            !ExpiryOption.TryRead(call, call.Args[options.ExpiryAt], options.Expiry, out deadline, out error))
        {
            return error;
        }

        Key key = call.Open(call.Args[1]);
        if (!TryReadCurrent(key, options.IsFloat, out CounterSum current, out error))
        {
            return error;
        }

        if (!IsFinite(current))
        {
            return Reply.Error("ERR value cannot be Infinity"u8);
        }

        CounterSum target = current + amount;
        CounterSum? bound = bounds.PassedBy(target);
        if (bound is not null && !options.Saturates)
        {
            Write(call, options.IsFloat, current, applied: default);
            return Reply.Written;
        }

        target = bound ?? target;
        CounterSum applied = bound is null && target.IsInteger ? amount : target - current;
        if (!options.IsFloat && !(applied.TryGetInteger(out Int128 whole) && whole >= long.MinValue &&
            whole <= long.MaxValue))
        {
            return Reply.Error("ERR applied increment would overflow"u8);
        }

        if (!IsFinite(applied))
        {
            return Reply.Error("ERR applied increment would be Infinity"u8);
        }

        deadline = options.OnlyFirstExpiry && key.Deadline != Cell.NoDeadline ? Cell.NoDeadline : deadline;
        if (!call.Keyspace.EndsAtOnce(deadline))
        {
            Store(key, current, applied, target);
            call.Keyspace.Notify(KeyspaceEvents.String, options.IsFloat ? "incrbyfloat" : "incrby", key.Name);
            Expire(call, key, options, deadline);
        }
        else if (key.Delete())
        {
            call.Keyspace.Notify(KeyspaceEvents.Generic, "del", key.Name);
        }

        Write(call, options.IsFloat, target, applied);
        return Reply.Written;
    }

    /// <summary>Adds; but a bound that rounding would miss, coming from far away, is written as it is.</summary>
    private static void Store(Key key, CounterSum current, CounterSum applied, CounterSum target)
    {
        if (applied.IsInteger || Compare(current + applied, target) == 0)
        {
            key.Increment(StringRecord.Kind, default, applied);
            return;
        }

        ReadOnlySpan<byte> text = CounterNumber.Format(target, new byte[CounterNumber.TextBytesMax]);
        key.Put(StringRecord.Kind, default, text, new PutOptions(keepDeadline: true));
    }

    private static bool TryReadAmount(CommandArgs args, BoundedOptions options, out CounterSum amount, out Reply error)
    {
        amount = new CounterSum((Int128)1);
        error = default;
        if (options.AmountAt > 0 && !TryRead(args[options.AmountAt], options.IsFloat, out amount))
        {
            error = options.IsFloat
                ? Reply.Error("ERR Increment is not a valid float"u8)
                : Reply.Error("ERR Increment is not an integer or out of range"u8);
            return false;
        }

        if (!IsFinite(amount))
        {
            error = Reply.Error("ERR BYFLOAT increment cannot be Infinity"u8);
            return false;
        }

        return true;
    }

    private static bool TryReadBounds(CommandArgs args, BoundedOptions options, out Bounds bounds, out Reply error)
    {
        bounds = options.IsFloat
            ? new Bounds(new CounterSum(double.MinValue), new CounterSum(double.MaxValue))
            : new Bounds(new CounterSum((Int128)long.MinValue), new CounterSum((Int128)long.MaxValue));
        error = default;
        ReadOnlySpan<(int, string)> given = [(options.LowAt, "LBOUND"), (options.HighAt, "UBOUND")];
        foreach ((int at, string name) in given)
        {
            if (at == 0)
            {
                continue;
            }

            if (!TryRead(args[at], options.IsFloat, out CounterSum bound))
            {
                error = Reply.Error(options.IsFloat
                    ? $"ERR {name} is not a valid float"
                    : $"ERR {name} is not an integer or out of range");
                return false;
            }

            bounds = at == options.LowAt ? bounds with { Low = bound } : bounds with { High = bound };
        }

        if (Compare(bounds.Low, bounds.High) > 0)
        {
            error = Reply.Error("ERR LBOUND can't be greater than UBOUND"u8);
            return false;
        }

        return true;
    }

    private static bool TryRead(ReadOnlySpan<byte> text, bool isFloat, out CounterSum number)
    {
        if (isFloat)
        {
            return CounterNumber.TryParse(text, out number);
        }

        bool isInteger = RedisNumber.TryParseInt64(text, out long integer);
        number = new CounterSum((Int128)integer);
        return isInteger;
    }

    private static bool TryReadCurrent(Key key, bool isFloat, out CounterSum current, out Reply error)
    {
        current = default;
        error = default;
        if (StringRecord.IsPaged(key))
        {
            error = Reply.Error(isFloat ? RespErrors.NotFloat : RespErrors.NotInteger);
            return false;
        }

        if (!key.TryGet(StringRecord.Kind, default, out ElementValue value))
        {
            error = key.Exists ? Reply.WrongType : default;
            return !key.Exists;
        }

        if (isFloat)
        {
            error = CountedValue.TryReadNumber(value, out current) ? default : Reply.Error(RespErrors.NotFloat);
        }
        else
        {
            error = CountedValue.TryReadInteger(value, out long integer) ? default : Reply.Error(RespErrors.NotInteger);
            current = new CounterSum((Int128)integer);
        }

        return !error.IsError;
    }

    private static void Expire(in CommandCall call, Key key, BoundedOptions options, long deadline)
    {
        if (options.Persists && key.Deadline != Cell.NoDeadline)
        {
            key.SetDeadline(Cell.NoDeadline);
            call.Keyspace.Notify(KeyspaceEvents.Generic, "persist", key.Name);
        }

        if (deadline != Cell.NoDeadline)
        {
            key.SetDeadline(deadline);
            call.Keyspace.Notify(KeyspaceEvents.Generic, "expire", key.Name);
        }
    }

    private static bool IsFinite(in CounterSum number) => number.IsInteger || double.IsFinite(number.AsDouble);

    private static int Compare(CounterSum left, CounterSum right) =>
        left.TryGetInteger(out Int128 wholeLeft) && right.TryGetInteger(out Int128 wholeRight)
            ? wholeLeft.CompareTo(wholeRight)
            : left.AsDouble.CompareTo(right.AsDouble);

    private static void Write(in CommandCall call, bool isFloat, CounterSum value, CounterSum applied)
    {
        call.Writer.Array(2);
        Write(call.Writer, isFloat, value);
        Write(call.Writer, isFloat, applied);
    }

    private static void Write(RespWriter writer, bool isFloat, CounterSum number)
    {
        if (!isFloat)
        {
            number.TryGetInteger(out Int128 integer);
            writer.Integer((long)integer);
        }
        else if (writer.IsResp3)
        {
            writer.Double(number.AsDouble);
        }
        else
        {
            Span<byte> scratch = stackalloc byte[CounterNumber.TextBytesMax];
            writer.Bulk(CounterNumber.Format(number, scratch));
        }
    }

    /// <summary>Between what a value may be.</summary>
    private readonly record struct Bounds(CounterSum Low, CounterSum High)
    {
        /// <summary>The bound that a value lies beyond, or null.</summary>
        internal CounterSum? PassedBy(CounterSum value) =>
            Compare(value, Low) < 0 ? Low
                : Compare(value, High) > 0 ? High
                : null;
    }
}
