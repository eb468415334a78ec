namespace Marekvs.Operator.Archives;

/// <summary>A Secret as a pod sees it: a folder with a file for each key.</summary>
internal sealed class MountedSecret(string folder)
{
    public bool Has(string key) => File.Exists(Path.Combine(folder, key));

    public string Read(string key) => File.ReadAllText(Path.Combine(folder, key));
}
