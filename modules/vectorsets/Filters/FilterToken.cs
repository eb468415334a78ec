namespace Marekvs.Modules.VectorSets.Filters;

/// <summary>An operator, a parenthesis, an attribute's name, or else a literal.</summary>
internal readonly record struct FilterToken(FilterValue Literal = default, byte[]? Field = null, FilterOperator? Operator = null, char? Parenthesis = null)
{
    /// <summary>Whether a minus sign after it begins a number.</summary>
    public bool AwaitsOperand => Operator is not null || Parenthesis == '(';
}
