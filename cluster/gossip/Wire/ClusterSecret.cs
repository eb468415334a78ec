using System.Security.Cryptography;
using System.Text;

namespace Marekvs.Cluster.Gossip.Wire;

/// <summary>
/// What every node of a cluster knows and nobody else. A key is derived from it for each purpose, so that a tag made
/// for one means nothing for another, nor in a cluster of another name. During a rotation a second secret is accepted,
/// but only the primary one signs.
/// </summary>
internal sealed class ClusterSecret
{
    /// <summary>Bytes of a tag: half of HMAC-SHA256, which leaves no chance to guess one.</summary>
    public const int TagBytes = 16;

    // The primary key comes first.
    private volatile byte[][] _keys;
    private long _acceptedUses;

    private ClusterSecret(byte[][] keys) => _keys = keys;

    /// <summary>No secret: whoever reaches the sockets is believed.</summary>
    public static ClusterSecret None { get; } = new([]);

    /// <summary>Whether there is one.</summary>
    public bool IsSet => _keys.Length > 0;

    /// <summary>How many secrets are accepted.</summary>
    public int Count => _keys.Length;

    /// <summary>How many tags were valid for the second secret only.</summary>
    public long AcceptedUses => Interlocked.Read(ref _acceptedUses);

    /// <summary>Derives the key of a purpose.</summary>
    /// <param name="secret">What the operator chose; empty for none.</param>
    /// <param name="cluster">The cluster's name.</param>
    /// <param name="purpose">What tags are for, such as <c>gossip</c>.</param>
    /// <param name="accepted">A second secret whose tags are valid too; empty for none.</param>
    public static ClusterSecret Derive(string secret, string cluster, string purpose, string accepted = "")
    {
        if (secret.Length == 0)
        {
            return None;
        }

        string[] secrets = accepted.Length == 0 || accepted == secret ? [secret] : [secret, accepted];
        return new ClusterSecret(Array.ConvertAll(secrets, one => HKDF.DeriveKey(
            HashAlgorithmName.SHA256, Encoding.UTF8.GetBytes(one), outputLength: 32,
            salt: Encoding.UTF8.GetBytes(cluster), info: Encoding.UTF8.GetBytes("marekvs " + purpose))));
    }

    /// <summary>Uses the keys of another secret from now on; from any thread.</summary>
    public void Adopt(ClusterSecret other)
    {
        Abstractions.Invariant.That(IsSet && other.IsSet, "a running node neither gains nor loses authentication");
        _keys = other._keys;
    }

    /// <summary>Makes the tag of a message.</summary>
    /// <param name="message">What is authenticated.</param>
    /// <param name="tag">Receives <see cref="TagBytes"/> bytes.</param>
    public void Sign(ReadOnlySpan<byte> message, Span<byte> tag) => Sign(_keys[0], message, tag);

    /// <summary>Whether a tag belongs to a message; takes as long whatever is wrong.</summary>
    public bool IsSigned(ReadOnlySpan<byte> message, ReadOnlySpan<byte> tag)
    {
        Span<byte> expected = stackalloc byte[TagBytes];
        byte[][] keys = _keys;
        for (int i = 0; i < keys.Length; i++)
        {
            Sign(keys[i], message, expected);
            if (CryptographicOperations.FixedTimeEquals(expected, tag))
            {
                Interlocked.Add(ref _acceptedUses, i == 0 ? 0 : 1);
                return true;
            }
        }

        return false;
    }

    private static void Sign(byte[] key, ReadOnlySpan<byte> message, Span<byte> tag)
    {
        Span<byte> whole = stackalloc byte[HMACSHA256.HashSizeInBytes];
        HMACSHA256.HashData(key, message, whole);
        whole[..TagBytes].CopyTo(tag);
    }
}
