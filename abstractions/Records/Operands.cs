namespace Marekvs.Abstractions.Records;

/// <summary>Runs set operations over any number of keys, or sorts, within <see cref="KeyspaceCall.WorkingBytes"/>. Keys that do not fit together are
/// combined in groups, through scratch files. Their elements must be ordered <see cref="ElementOrder.ByHash"/>.</summary>
/// <remarks>The cursors that it returns are valid until it is disposed.</remarks>
/// <param name="call">The call.</param>
public sealed class Operands(KeyspaceCall call) : IDisposable
{
    /// <summary>How far a cursor reads ahead in an intermediate result.</summary>
    private const int ReadAheadBytes = 16 * 1024;

    private readonly long _groupBytes = call.WorkingBytes / 2;
    private long _heldBytes;
    private int _opened;
    private ExternalSort<ScoredElement>? _sort;
    private SortedRuns<ScoredElement>? _reading;
    private SortedRuns<ScoredElement>? _writing;

    /// <summary>For code that is given only a key.</summary>
    /// <param name="key">Any key of the call.</param>
    public Operands(Key key)
        : this(key.Call)
    {
    }

    /// <summary>Opens the next key. It is only read, and may not show later writes.</summary>
    /// <param name="name">The key's name.</param>
    public Operand Open(ReadOnlySpan<byte> name)
    {
        var operand = new Operand(call, call.OpenToRead(name), _opened++);
        _heldBytes += operand.HeldBytes;
        if (_heldBytes > _groupBytes)
        {
            operand.Release();
        }

        return operand;
    }

    /// <summary>Walks the elements that any operand has, each once.</summary>
    /// <param name="operands">The inputs.</param>
    /// <param name="scoreOf">The score of a key's current element; null if scores are not used.</param>
    /// <param name="aggregate">Combines the scores of an element from left to right, in the order of the operands.</param>
    public ScoredCursor Union(Operand[] operands, Func<Operand, ElementCursor, double>? scoreOf = null, Func<double, double, double>? aggregate = null)
    {
        ArgumentNullException.ThrowIfNull(operands);
        while (CountFitting(operands) < operands.Length)
        {
            List<Operand> runs = [];
            for (int first = 0; first < operands.Length;)
            {
                // Only the last pass aggregates, because floating-point addition is not associative.
                Operand[] group = operands[first..(first + CountFitting(operands.AsSpan(first)))];
                runs.Add(Spill(new MergeCursor(group, scoreOf, aggregate: null), group));
                first += group.Length;
            }

            operands = [.. runs];
            EndPass();
        }

        return new MergeCursor(operands, scoreOf, aggregate ?? (static (first, _) => first));
    }

    /// <summary>Walks the elements of the first operand that pass a test against the others, as in an intersection or a difference.</summary>
    /// <param name="operands">The inputs. The array is overwritten.</param>
    /// <param name="filter">Does so for a group of them. The first of a group may be the result of the previous group; the others are keys.</param>
    public ScoredCursor Filter(Operand[] operands, Func<Operand[], ScoredCursor> filter)
    {
        ArgumentNullException.ThrowIfNull(operands);
        ArgumentNullException.ThrowIfNull(filter);
        for (Span<Operand> rest = operands.AsSpan(); ;)
        {
            int count = CountFitting(rest);
            Operand[] group = rest[..count].ToArray();
            if (count == rest.Length)
            {
                return filter(group);
            }

            Operand passed = Spill(filter(group), group);
            EndPass();
            if (passed.Count == 0)
            {
                return SortedElements.None;
            }

            rest = rest[(count - 1)..];
            rest[0] = passed;
        }
    }

    /// <summary>Adds an element for <see cref="Sort"/>. There may be any number of them.</summary>
    /// <param name="position">Decides its place.</param>
    /// <param name="name">Decides among equal positions. The array is kept.</param>
    public void AddToSort(ulong position, byte[] name)
    {
        ArgumentNullException.ThrowIfNull(name);
        _sort ??= new(ScoredElement.Compare, wanted: long.MaxValue, _groupBytes, call.CreateScratchFile);
        try
        {
            _sort.Add(new ScoredElement(position, Score: 0, name));
        }
        catch (IOException e)
        {
            throw SortedElements.Failure(e);
        }
    }

    /// <summary>Walks the elements that were added, in order and without duplicates. This is an external merge sort, and can be run once.</summary>
    public ElementCursor Sort()
    {
        try
        {
            return Union([new Operand(() => new SortedElements(_sort?.Complete() ?? []), count: 0, heldBytes: 0)]);
        }
        catch (IOException e)
        {
            throw SortedElements.Failure(e);
        }
    }

    /// <summary>Deletes the scratch files.</summary>
    public void Dispose()
    {
        _reading?.Dispose();
        _writing?.Dispose();
        _sort?.Dispose();
    }

    /// <summary>The size of the next group. It has at least two operands, so that each pass makes progress.</summary>
    private int CountFitting(ReadOnlySpan<Operand> operands)
    {
        long bytes = 0;
        for (int count = 0; count < operands.Length; count++)
        {
            bytes += operands[count].HeldBytes;
            if (bytes > _groupBytes && count >= 2)
            {
                return count;
            }
        }

        return operands.Length;
    }

    private Operand Spill(ScoredCursor result, Operand[] group)
    {
        try
        {
            SortedRuns<ScoredElement> file = _writing ??= new(call.CreateScratchFile());
            SortedRuns<ScoredElement>.Run run = file.Add(Copy(result));
            Array.ForEach(group, static operand => operand.Release());
            return new Operand(
                () => new SortedElements(file.Read(run, ReadAheadBytes)), run.Count, ReadAheadBytes + run.HeadBytes);
        }
        catch (IOException e)
        {
            throw SortedElements.Failure(e);
        }

        // Static, or the operand would keep the cursor and its keys.
        static IEnumerable<ScoredElement> Copy(ScoredCursor result)
        {
            while (result.MoveNext())
            {
                yield return new ScoredElement(result.Position, result.Score, result.Element.ToArray());
            }
        }
    }

    private void EndPass()
    {
        _reading?.Dispose();
        (_reading, _writing) = (_writing, null);
    }
}
