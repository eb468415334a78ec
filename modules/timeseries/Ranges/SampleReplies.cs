using System.Globalization;
using Marekvs.Abstractions.Resp;
using Marekvs.Modules.TimeSeries.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Ranges;

/// <summary>The parts of replies that several commands share.</summary>
internal static class SampleReplies
{
    public const int ValueBytesMax = 32;

    /// <summary>The shortest text that reads back as the same number.</summary>
    public static ReadOnlySpan<byte> Format(double value, Span<byte> text)
    {
        bool isWhole = value != 0 && Math.Abs(value) < 1e15 && Math.Truncate(value) == value;
        _ = isWhole ? ((long)value).TryFormat(text, out int length, default, CultureInfo.InvariantCulture) : value.TryFormat(text, out length, default, CultureInfo.InvariantCulture);
        if (text[..length].IndexOf((byte)'+') is >= 0 and int sign)
        {
            text[(sign + 1)..length--].CopyTo(text[sign..]);
        }

        return text[..length];
    }

    /// <summary>RESP2 has a simple string, unlike the floating-point replies of other commands.</summary>
    public static void Value(this RespWriter writer, double value)
    {
        if (writer.IsResp3)
        {
            writer.Double(value);
        }
        else
        {
            writer.Simple(Format(value, stackalloc byte[ValueBytesMax]));
        }
    }

    public static void Row(this RespWriter writer, long timestamp, params ReadOnlySpan<double> values)
    {
        writer.Array(1 + values.Length);
        writer.Integer(timestamp);
        foreach (double value in values)
        {
            writer.Value(value);
        }
    }

    public static void Rows(this RespWriter writer, RangeReader rows)
    {
        int mark = writer.Length;
        while (rows.MoveNext())
        {
            writer.Row(rows.Timestamp, rows.Values);
        }

        writer.ArraySince(mark, rows.Position.Rows);
    }

    public static void SampleOrEmpty(this RespWriter writer, Sample? sample)
    {
        if (sample is var (timestamp, value))
        {
            writer.Row(timestamp, value);
        }
        else
        {
            writer.Array(0);
        }
    }

    /// <summary>Begins a map in RESP3, and in RESP2 an array with one element for each pair.</summary>
    public static void Entries(this RespWriter writer, long count)
    {
        if (writer.IsResp3)
        {
            writer.Map(count);
        }
        else
        {
            writer.Array(count);
        }
    }

    /// <summary>An empty value is written as nil.</summary>
    public static void Labels(this RespWriter writer, List<Label> labels)
    {
        writer.Entries(labels.Count);
        foreach ((byte[] name, byte[] value) in labels)
        {
            if (!writer.IsResp3)
            {
                writer.Array(2);
            }

            writer.Bulk(name);
            writer.BulkOrNil(value.Length == 0 ? null : value);
        }
    }

    public static void BulkOrNil(this RespWriter writer, byte[]? value)
    {
        if (value is null)
        {
            writer.Nil();
        }
        else
        {
            writer.Bulk(value);
        }
    }
}
