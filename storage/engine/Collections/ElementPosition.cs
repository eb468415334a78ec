using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

internal sealed partial class ElementTree
{
    /// <summary>A place in the tree; valid until the tree changes. The default is "no element".</summary>
    internal readonly struct Position
    {
        // A leaf, rows or a bundle.
        private readonly object? _holder;
        private readonly int _at;

        public Position(ElementLeaf leaf, int at) => (_holder, _at) = (leaf, at);

        public Position(ElementRows rows, int row) => (_holder, _at) = (rows, row);

        public Position(BundleReader bundle, int row) => (_holder, _at) = (bundle, row);

        private Position(object? holder, int at) => (_holder, _at) = (holder, at);

        public bool IsValid => _holder is not null && _at >= 0;

        /// <summary>Whether the element is in a block; then it is visible and has no deadline.</summary>
        public bool IsPacked => _holder is not ElementLeaf leaf || leaf.IsPacked(_at);

        /// <summary>Its leaf; null when the elements are rows or a bundle.</summary>
        public ElementLeaf? Leaf => _holder as ElementLeaf;

        /// <summary>Its row, or which of its leaf it is. For one that was not found, the complement of where it would be.</summary>
        public int Index => _at;

        /// <summary>The element's suffix, to be kept.</summary>
        public byte[] Suffix => Leaf?.KeepSuffix(_at) ?? SuffixBytes.ToArray();

        /// <summary>The element's suffix, to be looked at; it outlasts changes of the tree.</summary>
        public ReadOnlySpan<byte> SuffixBytes =>
            _holder is ElementLeaf leaf ? leaf.SuffixAt(_at)
            : _holder is BundleReader bundle ? bundle.SuffixAt(_at)
            : Rows.SuffixAt(_at);

        public byte Tag => _holder is BundleReader bundle ? bundle.TagAt(_at) : SuffixBytes[0];

        /// <summary>The record of an element that is not packed, without the collection's <see cref="Restamp"/>.</summary>
        public RecordState Unpacked => Leaf!.UnpackedAt(_at);

        /// <summary>The element's record.</summary>
        public RecordState State => IsPacked ? PackedElements.WithCopy(ReadHead(out ReadOnlySpan<byte> payload), payload) : Restamped(Unpacked);

        /// <summary>The record of a packed element, with its payload in an array of <see cref="PackedElements.ElementBytesMax"/>.</summary>
        public RecordState ReadState(byte[] room)
        {
            RecordState state = ReadHead(out ReadOnlySpan<byte> payload);
            if (payload.Length > 0)
            {
                payload.CopyTo(room);
                (state.Payload, state.Length) = (room, payload.Length);
            }

            return state;
        }

        public bool IsVisible => _holder is not ElementLeaf leaf || leaf.IsVisible(_at);

        /// <summary>Whether it only says that there is no such element.</summary>
        public bool IsEmpty => !IsVisible && Unpacked.IsEmpty;

        /// <summary>What else is known of the element. Setting it tells nobody that the element has changed, and is not possible in a
        /// bundle.</summary>
        public ElementMarks Marks
        {
            get => _holder is ElementLeaf leaf ? leaf.MarksAt(_at)
                : _holder is BundleReader ? ElementMarks.Used
                : PackedElements.MarksIn(Rows.MarkerOf(_at));
            set
            {
                if (_holder is ElementLeaf leaf)
                {
                    leaf.MarksAt(_at) = value;
                }
                else
                {
                    PackedElements.SetMarks(ref Rows.MarkerOf(_at), value);
                }
            }
        }

        /// <summary>The block that a packed element lies in.</summary>
        public Span<byte> Block => _holder is ElementLeaf leaf ? leaf.Block : Rows.Page;

        /// <summary>Where it begins there.</summary>
        public int Place => _holder is ElementLeaf leaf ? leaf.PlaceOf(_at) : Rows.PlaceOf(_at);

        /// <summary>The payload of <see cref="ToValue"/>.</summary>
        public ReadOnlySpan<byte> Payload =>
            _holder is BundleReader bundle ? bundle.PayloadAt(_at)
            : IsPacked ? PackedElements.PayloadAt(Block, Place) : Unpacked.ToValue().Payload;

        private ElementRows Rows => (ElementRows)_holder!;

        /// <summary>The element's name, for which a bundle need not compute the hash.</summary>
        public ReadOnlySpan<byte> NameOf(RecordKind? kind) =>
            _holder is BundleReader bundle ? bundle.NameAt(_at)
            : ElementSuffix.NameIn(kind, SuffixBytes);

        public bool Has(ElementMarks mark) => (Marks & mark) != 0;

        /// <summary>What a reader is shown.</summary>
        public ElementValue ToValue() =>
            _holder is BundleReader bundle ? bundle.ValueAt(_at)
            : _holder is ElementLeaf leaf ? ValueIn(leaf)
            : PackedElements.ValueAt(Rows.Page, Rows.PlaceOf(_at));

        /// <summary>Another element of the same leaf, rows or bundle.</summary>
        public Position Plus(int rows) => new(_holder, _at + rows);

        /// <summary>How many of the following elements of its leaf, rows or bundle certainly have its tag too.</summary>
        public int CountWithTag(byte tag, bool reverse)
        {
            if (_holder is BundleReader bundle)
            {
                return reverse ? _at - bundle.SectionOf(_at).First : bundle.SectionOf(_at).End - 1 - _at;
            }

            // Rows often end with another kind.
            const int RunRowsMax = 16;
            int far = Leaf is { } leaf ? (reverse ? 0 : leaf.Count - 1) : Math.Clamp(_at + (reverse ? -RunRowsMax : RunRowsMax), 0, Rows.Count - 1);
            (_holder as ElementRows)?.Fetch(Math.Min(_at, far), Math.Max(_at, far));
            return new Position(_holder, far).Tag == tag ? Math.Abs(far - _at) : 0;
        }

        /// <summary>The record of a packed element with an empty payload, and the payload in its place.</summary>
        public RecordState ReadHead(out ReadOnlySpan<byte> payload)
        {
            if (_holder is not BundleReader bundle)
            {
                return Leaf?.Restamp is null ? PackedElements.HeadAt(Block, Place, out payload) : Restamped(PackedElements.HeadAt(Block, Place, out payload));
            }

            payload = bundle.PayloadAt(_at);
            return bundle.HeadAt(_at);
        }

        /// <summary>See <see cref="RecordState.Inserted"/>.</summary>
        public Stamp Inserted =>
            _holder is BundleReader bundle ? bundle.InsertedAt(_at)
            : Leaf?.Restamp is not null ? (IsPacked ? ReadHead(out _) : State).Inserted
            : IsPacked ? PackedElements.InsertedAt(Block, Place) : Unpacked.Inserted;

        /// <summary>The length of the suffix and the visible payload.</summary>
        public long Length => (long)SuffixBytes.Length + Payload.Length;

        /// <summary>Writes a record into the place of the one of a packed element, if it fills that. The store has to
        /// be told of it.</summary>
        public bool TryOverwrite(in RecordState head, ReadOnlySpan<byte> payload)
        {
            bool isOverwritten = _holder is not BundleReader && PackedElements.TryOverwrite(Leaf is { } leaf ? leaf.Open() : Block, Place, head, payload);
            if (isOverwritten)
            {
                MarkDirty(ElementMarks.Written | ElementMarks.Used);
            }

            return isOverwritten;
        }

        /// <summary>Notes that the store has to be told of the element.</summary>
        public void MarkDirty(ElementMarks besides = ElementMarks.None)
        {
            if (_holder is ElementLeaf leaf)
            {
                leaf.Mark(_at, leaf.MarksAt(_at) | ElementMarks.Dirty | besides);
            }
            else
            {
                Rows.MarkerOf(_at) |= (byte)(ElementMarks.Dirty | besides);
            }
        }

        public Position Next()
        {
            if (_holder is ElementLeaf leaf)
            {
                return new Position(leaf, _at + 1).Settle();
            }

            return _at + 1 < (_holder is BundleReader bundle ? bundle.Count : Rows.Count) ? new Position(_holder, _at + 1) : default;
        }

        public Position Previous()
        {
            return _at > 0 ? new Position(_holder, _at - 1)
                : Leaf?.Previous is { } previous ? new Position(previous, previous.Count - 1)
                : default;
        }

        /// <summary>Moves from the end of a leaf to the beginning of the next.</summary>
        public Position Settle() =>
            _holder is not ElementLeaf leaf || _at < leaf.Count ? this
            : leaf.Next is null ? default
            : new Position(leaf.Next, 0);

        [MethodImpl(MethodImplOptions.NoInlining)]
        private ElementValue ValueIn(ElementLeaf leaf)
        {
            ElementValue value = leaf.IsPacked(_at) ? PackedElements.ValueAt(leaf.Block, leaf.PlaceOf(_at)) : Unpacked.ToValue();
            return leaf.Restamp is { } restamp && restamp.Replaces(value.Dot)
                ? new ElementValue(value.Payload, value.HasCounter, value.CounterWorth, value.Deadline, restamp.Dot)
                : value;
        }

        private RecordState Restamped(in RecordState state) => Leaf?.Restamp is { } restamp ? restamp.Apply(state) : state;
    }
}
