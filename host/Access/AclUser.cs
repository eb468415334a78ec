using Marekvs.Cluster.Coordination;

namespace Marekvs.Host.Access;

/// <summary>A user that connections act as. Its rules are replaced as a whole.</summary>
internal sealed class AclUser : IAccessRules
{
    private volatile AclRules _rules;

    /// <summary>Creates a user.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="rules">Its rules.</param>
    public AclUser(string name, AclRules rules) => (Name, _rules) = (name, rules);

    public string Name { get; }

    public AclRules Rules
    {
        get => _rules;
        set => _rules = value;
    }

    /// <summary>The user as a line, one byte in each character.</summary>
    /// <param name="isKept">Whether the line is to be read again, or else what Redis shows.</param>
    public string ToLine(bool isKept) => $"user {AclWords.Of(Name)} {Rules.ToText(isKept)}";

    bool IAccessRules.ReadsEveryKey => Rules.ReadsEveryKey;

    string IAccessRules.Serialize() => ToLine(isKept: true);
}
