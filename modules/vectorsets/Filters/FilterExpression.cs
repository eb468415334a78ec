using Marekvs.Abstractions;
using Marekvs.Modules.VectorSets.Records;

namespace Marekvs.Modules.VectorSets.Filters;

/// <summary>A FILTER expression in postfix order, so that neither parsing nor evaluating it recurses. For one thread at a time.</summary>
internal sealed class FilterExpression
{
    private readonly List<FilterToken> _postfix = [];
    private readonly Stack<FilterValue> _operands = new();
    private int _depth;

    /// <summary>Dijkstra's shunting-yard algorithm.</summary>
    /// <exception cref="VectorCommandException">The text is no expression, or exceeds a limit.</exception>
    public FilterExpression(ReadOnlySpan<byte> text)
    {
        if (text.Length > Limits.VectorFilterBytesMax)
        {
            throw new VectorCommandException($"ERR a FILTER expression may have at most {Limits.VectorFilterBytesMax} bytes");
        }

        Stack<FilterToken> waiting = new();
        bool isValid = true;
        foreach (FilterToken token in new FilterScanner(text).ReadAll())
        {
            if (token.Parenthesis == ')')
            {
                isValid &= TryEmit(waiting, before: null) && waiting.TryPop(out _);
            }
            else if (token.AwaitsOperand)
            {
                isValid &= token.Operator is null || TryEmit(waiting, before: token.Operator);
                waiting.Push(token);
            }
            else
            {
                _postfix.Add(token);
                _depth++;
            }
        }

        if (!(isValid && TryEmit(waiting, before: null) && waiting.Count == 0 && _depth == 1))
        {
            throw FilterScanner.SyntaxError(text);
        }
    }

    /// <summary>False also if the attributes lack any field that the expression names.</summary>
    public bool Accepts(ReadOnlySpan<byte> json)
    {
        _operands.Clear();
        foreach (FilterToken token in _postfix)
        {
            FilterValue value = token.Literal;
            if (token.Operator is { } applied)
            {
                FilterValue right = _operands.Pop();
                value = applied.Apply(applied.IsUnary ? default : _operands.Pop(), right);
            }
            else if (token.Field is not null && !AttributeReader.TryRead(json, token.Field, out value))
            {
                return false;
            }

            _operands.Push(value);
        }

        return _operands.Pop().IsTrue;
    }

    /// <summary>Emits the waiting operators that precede another, or all up to a parenthesis. False if one lacks operands.</summary>
    private bool TryEmit(Stack<FilterToken> waiting, FilterOperator? before)
    {
        while (waiting.TryPeek(out FilterToken top) && top.Operator is { } ready && (before is null || ready.Precedes(before)))
        {
            _postfix.Add(waiting.Pop());
            _depth -= ready.IsUnary ? 0 : 1;
            if (_depth < 1)
            {
                return false;
            }
        }

        return true;
    }
}
