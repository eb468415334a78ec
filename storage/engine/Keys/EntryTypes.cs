using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Derives a key's type from its records.</summary>
internal static class EntryTypes
{
    /// <summary>The type that a key shows, or null when it has no content: of several that concurrent writes made, the first
    /// in order masks the others.</summary>
    public static KeyType? TypeOf(this KeyTypeCatalog types, KeyEntry entry)
    {
        if (entry.Value.IsVisible)
        {
            return types.Single;
        }

        // Any independent element determines the type, not only the counted ones: a stream that is deleted on one node and
        // appended to on another keeps entries without a head.
        if (entry.Elements is not { } elements)
        {
            return null;
        }

        KeyType? first = null;
        ref readonly ElementCounts counts = ref elements.Counts;
        for (int i = counts.Kinds - 1; i >= 0; i--)
        {
            (byte tag, long count) = counts[i];
            first = count > 0 ? types.Shown(first, tag) : first;
        }

        return first;
    }
}
