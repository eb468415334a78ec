namespace Marekvs.Abstractions.Records;

/// <summary>Where a type tolerates transactions that run in slices. Those write only the final state of each record, seconds after its
/// command has run, in another order and under a later dot. So the type must not depend on <see cref="ElementValue.Dot"/> there.</summary>
public enum Staging
{
    /// <summary>Nowhere.</summary>
    None,

    /// <summary>While the node <see cref="KeyspaceCall.IsAlone"/>.</summary>
    Standalone,

    /// <summary>Also in a cluster. The type must not use <see cref="Key.RemoveFinally"/> or <see cref="Key.Update"/>, and each
    /// <see cref="Key.Amend"/> of an element must supersede the earlier ones.</summary>
    Anywhere,
}
