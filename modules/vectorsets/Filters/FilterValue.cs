using Marekvs.Abstractions.Commands;

namespace Marekvs.Modules.VectorSets.Filters;

/// <summary>A value in a filter: a number, text, a list, or by default null. Booleans are the numbers 1 and 0.</summary>
internal readonly record struct FilterValue(double? Number, byte[]? Text = null, FilterValue[]? Items = null)
{
    private bool IsNull => Number is null && Text is null && Items is null;

    public bool IsTrue => Number is { } number ? number != 0 : Text is not [] && !IsNull;

    public static FilterValue Of(bool truth) => new(truth ? 1 : 0);

    /// <summary>Anything but a number, or text that spells one, counts as 0.</summary>
    public double ToNumber() => Number ?? (RedisNumber.TryParseDouble(Text.AsSpan().TrimStart(" \t\r\n"u8), out double number) ? number : 0);

    public bool Matches(FilterValue other) =>
        Text is not null && other.Text is not null ? Text.AsSpan().SequenceEqual(other.Text)
        : IsNull || other.IsNull ? IsNull == other.IsNull
        : ToNumber() == other.ToNumber();

    /// <summary>Membership in a list, or a substring of text.</summary>
    public bool Contains(FilterValue part) =>
        Items is not null ? Array.Exists(Items, part.Matches) : Text is not null && part.Text is not null && Text.AsSpan().IndexOf(part.Text) >= 0;
}
