using System.Runtime.CompilerServices;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Where the last searches in a large tree ended, one place for each kind of element. Queues and streams are used at the same
/// few places again and again, and their names begin alike, which makes the way from the root long.
/// </summary>
/// <remarks>A finger is only a guess that the elements beside it have to prove, so no change of the tree need tell of
/// itself.</remarks>
internal sealed class TreeFingers
{
    private const int FingersMax = 8;

    private PerFinger<int> _kinds;
    private PerFinger<Finger> _fingers;
    private int _oldest;

    /// <summary>The finger for a suffix. A tag alone, which asks for the first of its kind, has its own.</summary>
    public ref Finger For(ReadOnlySpan<byte> suffix)
    {
        int kind = suffix.Length > 1 ? suffix[0] : suffix.IsEmpty ? 0 : ~suffix[0];
        int at = _kinds[0] == kind ? 0 : _kinds[..].IndexOf(kind);
        if (at < 0)
        {
            (at, _oldest) = (_oldest, (_oldest + 1) % FingersMax);
            _kinds[at] = kind;
        }

        return ref _fingers[at];
    }

    [InlineArray(FingersMax)]
    private struct PerFinger<T>
    {
        private T _first;
    }

    internal struct Finger
    {
        private ElementLeaf? _leaf;
        private int _at;

        // Two searches in a row ended in the leaf: those at random pay for no guess.
        private bool _isSteady;

        /// <summary>Notes what a search from the root has found.</summary>
        public void Point(ElementLeaf leaf, int found) => (_isSteady, _leaf, _at) = (leaf == _leaf, leaf, Math.Max(found, ~found));

        /// <summary>Finds a suffix, or the gap for it, if that is here or next to here.</summary>
        public bool TryFind(ReadOnlySpan<byte> suffix, out ElementTree.Position position)
        {
            // A leaf that has left the tree is empty.
            if (!_isSteady || _leaf is not { Count: > 0 } leaf || Near(leaf, Math.Min(_at, leaf.Count - 1), suffix) is not int found)
            {
                position = default;
                return false;
            }

            _at = Math.Max(found, ~found);
            position = new ElementTree.Position(leaf, found);
            return true;
        }

        private static int? Near(ElementLeaf leaf, int at, ReadOnlySpan<byte> suffix)
        {
            int side = Math.Sign(suffix.SequenceCompareTo(leaf.SuffixAt(at)));
            if (side == 0)
            {
                return at;
            }

            int next = at + side;
            int gap = ~Math.Max(at, next);
            if (next < 0 || next == leaf.Count)
            {
                // Only the nodes above know which of two leaves takes what lies between them.
                return (next < 0 ? leaf.Previous : leaf.Next) is null ? gap : null;
            }

            int beyond = Math.Sign(suffix.SequenceCompareTo(leaf.SuffixAt(next)));
            return beyond == 0 ? next : beyond != side ? gap : null;
        }
    }
}
