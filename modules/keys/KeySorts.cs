using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Keys;

/// <summary>SORT and SORT_RO.</summary>
internal static class KeySorts
{
    internal static Reply Sort(in CommandCall call) => Sort(call, mayStore: true);

    internal static Reply SortReadOnly(in CommandCall call) => Sort(call, mayStore: false);

    private static Reply Sort(in CommandCall call, bool mayStore)
    {
        if (!SortOptions.TryParse(call, mayStore, out SortOptions options, out Reply error))
        {
            return error;
        }

        Key key = call.Open(call.Args[1]);
        if (key.Exists && key.Type!.Sort is null)
        {
            return Reply.WrongType;
        }

        try
        {
            return Sort(call, options, key);
        }
        catch (IOException)
        {
            return Reply.Error("ERR SORT cannot use a temporary file; the disk may be full"u8);
        }
    }

    private static Reply Sort(in CommandCall call, SortOptions options, Key key)
    {
        // Of a set without an order there is none to keep; what is stored, or what a script gets, should not depend on
        // where it is.
        bool isStored = options.StoreAt > 0;
        bool isForced = options.KeepsOrder && (isStored || call.IsNested) && key.Type is { Sort.IsOrdered: false };
        long length = key.Type is { } type ? key.Count(type) : 0;
        (long first, long last) = RangeOf(options, length);
        long count = last - first + 1;
        ResultBuilder? result = isStored ? call.Open(call.Args[options.StoreAt]).Replace() : null;
        result?.Expect(count * Math.Max(1, options.Get.Count), bytes: 0);
        if (options.KeepsOrder && !isForced)
        {
            return Deliver(call, options, result, Take(key, options.IsDescending, first, count));
        }

        // A reply that has most of the wanted entries takes as much memory as sorting them does.
        bool isAlphabetic = options.IsAlphabetic || isForced;
        SortPattern? by = isForced ? null : options.By;
        bool isReturned = !isStored && first <= count && options.Get.Count == 0 && !(isAlphabetic && by is not null);
        using var sorted = new ExternalSort<SortEntry>(
            (a, b) => SortEntry.Compare(a, b, isAlphabetic, options.IsDescending), wanted: count > 0 ? last + 1 : 0,
            isReturned ? long.MaxValue : call.Keyspace.WorkingBytes, call.Keyspace.CreateScratchFile);
        foreach (SortEntry entry in Take(key, isDescending: false, 0, length))
        {
            if (!entry.TryWeigh(by is null ? entry.Element : by.Read(call, entry.Element), isAlphabetic))
            {
                return Reply.Error("ERR One or more scores can't be converted into double"u8);
            }

            sorted.Add(entry);
        }

        return Deliver(call, options, result, sorted.Complete().Skip((int)first));
    }

    private static Reply Deliver(
        in CommandCall call, SortOptions options, ResultBuilder? result, IEnumerable<SortEntry> entries) =>
        result is null ? Answer(call, options, entries) : Store(call, options, result, entries);

    /// <summary>The first and the last element that LIMIT lets through; the last lies before the first when there is none.
    /// </summary>
    private static (long First, long Last) RangeOf(SortOptions options, long length)
    {
        long first = Math.Clamp(options.Offset, 0, length);
        long count = Math.Clamp(options.Count, -1, length);
        return first >= length ? (0, -1)
            : (first, count < 0 ? length - 1 : Math.Min(first + count, length) - 1);
    }

    /// <summary>Elements in their own order, or against it where it means something.</summary>
    private static IEnumerable<SortEntry> Take(Key key, bool isDescending, long first, long count) => key.Type?.Sort is { } form
        ? Take(isDescending && form.IsOrdered ? ReverseFrom(key, form, first) : key.ScanAt(form.Kind, first), form, count)
        : [];

    private static IEnumerable<SortEntry> Take(ElementCursor walk, SortForm form, long count)
    {
        for (long index = 0; index < count && walk.MoveNext(); index++)
        {
            yield return new SortEntry(form.ValueOf(walk).ToArray(), index);
        }
    }

    private static ElementCursor ReverseFrom(Key key, SortForm form, long index)
    {
        ElementCursor walk = key.Scan(form.Kind, reverse: true);
        while (index > 0 && walk.MoveNext())
        {
            index--;
        }

        return walk;
    }

    private static Reply Answer(in CommandCall call, SortOptions options, IEnumerable<SortEntry> entries)
    {
        RespWriter writer = call.Writer;
        int mark = writer.Length;
        long count = 0;
        foreach (SortEntry entry in entries)
        {
            count += Math.Max(1, options.Get.Count);
            if (options.Get.Count == 0)
            {
                writer.Bulk(entry.Element);
            }

            foreach (SortPattern pattern in options.Get)
            {
                if (pattern.Read(call, entry.Element) is { } value)
                {
                    writer.Bulk(value);
                }
                else
                {
                    writer.Nil();
                }
            }
        }

        writer.ArraySince(mark, count);
        return Reply.Written;
    }

    /// <summary>Stores the result in place of what the destination held; an empty one leaves no key.</summary>
    private static Reply Store(
        in CommandCall call, SortOptions options, ResultBuilder result, IEnumerable<SortEntry> entries)
    {
        if (call.Keyspace.Types.FirstOrDefault(type => type.Sort?.Append is not null) is not { Sort.Append: { } append } list)
        {
            return Reply.Error("ERR no module that has lists is loaded"u8);
        }

        Key destination = call.Open(call.Args[options.StoreAt]);
        KeyType? before = destination.Type;
        long count = 0;
        foreach (SortEntry entry in entries)
        {
            for (int i = 0; i < Math.Max(1, options.Get.Count); i++)
            {
                byte[]? value = options.Get.Count == 0 ? entry.Element : options.Get[i].Read(call, entry.Element);
                append(call.Keyspace, result, count++, value);
            }
        }

        result.Publish();
        if (count > 0)
        {
            call.Keyspace.NotifyReplaced(destination.Name, before, list);
            call.Keyspace.Notify(KeyspaceEvents.List, "sortstore", destination.Name);
        }
        else if (before is not null)
        {
            call.Keyspace.Notify(KeyspaceEvents.Generic, "del", destination.Name);
        }

        return Reply.Integer(count);
    }
}
