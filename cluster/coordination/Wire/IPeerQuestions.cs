namespace Marekvs.Cluster.Coordination;

/// <summary>Answers what the hosts of other nodes ask, beside the commands of their clients. A question travels as a
/// command that no client can send; a node that does not know it says that it has not run it.</summary>
internal interface IPeerQuestions
{
    /// <summary>The first argument of such questions; no name of a command begins so.</summary>
    string Name { get; }

    /// <summary>Answers one, on a thread of its own.</summary>
    /// <param name="arguments">What follows the name. It comes from a peer and is checked.</param>
    /// <returns>The answer; null when there is none.</returns>
    Task<byte[]?> AnswerAsync(IReadOnlyList<byte[]> arguments);
}
