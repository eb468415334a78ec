using Marekvs.Abstractions.Services;
using Marekvs.Host.Settings;

namespace Marekvs.Host.Access;

/// <summary>Writes the file of users.</summary>
internal static class AclFile
{
    // Digests of weak passwords can be guessed by whoever reads them.
    private const UnixFileMode ForTheOwner = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Puts users into a file, whole or not at all, in the form that it has.</summary>
    /// <param name="path">The file.</param>
    /// <param name="users">The users.</param>
    /// <exception cref="IOException">It cannot be written; it is as it was.</exception>
    public static void Write(string path, IEnumerable<AclUser> users)
    {
        string target = FileReplacement.TargetOf(path);
        SavedText saved = SavedText.Of(File.Exists(target) ? File.ReadAllBytes(target) : []);
        string lines = string.Concat(users.Select(user => user.ToLine(isKept: true) + saved.LineEnd));
        FileReplacement.Write(target, saved.Encode(AclWords.Bytes(lines)), ForTheOwner);
    }
}
