using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Arrays;

/// <summary>Tells replicas of elements and of the cursor. Removals come after writes: an array that is empty in between
/// loses its cursor and its time to live.</summary>
internal static class ArrayPropagation
{
    internal static bool Write(Key key, KeyChange change, ReplicaCommands commands)
    {
        ElementChange[] elements = [.. change.Elements.Where(static element => element.Kind == ArrayRecords.Element)];
        foreach (ElementChange element in elements.Where(static element => !element.IsRemoved))
        {
            commands.Extend("ARMSET", key).Add(TextOf(ArrayIndex.Decode(element.Name))).Add(element.Payload.Span);
        }

        foreach (ElementChange element in elements.Where(static element => element.IsRemoved))
        {
            commands.Extend("ARDEL", key).Add(TextOf(ArrayIndex.Decode(element.Name)));
        }

        // Concurrent removals may have left a cursor alone, which no replica has kept.
        var array = new SparseArray(key);
        bool isRefilled = !change.IsNew && array.Count == elements.Count(static element => element.IsAdded);
        if (isRefilled || elements.Length < change.Elements.Count)
        {
            commands.Begin("ARSEEK", key).Add(TextOf(array.Cursor));
        }

        if (isRefilled)
        {
            commands.Expire(key);
        }

        return true;
    }

    private static byte[] TextOf(ulong index) => Encoding.ASCII.GetBytes(index.ToString(CultureInfo.InvariantCulture));
}
