namespace Marekvs.Testing;

/// <summary>
/// Finds what tests need besides the .NET SDK. When it is missing, the calling test is skipped with a message that says what to
/// install. <c>.ci/run</c> installs all of it and fails on skipped tests.
/// </summary>
public static class Prerequisites
{
    /// <summary>Debian packages that are not named after their program.</summary>
    private static readonly Dictionary<string, string> Packages = new()
    {
        ["e2fsck"] = "e2fsprogs",
        ["findmnt"] = "util-linux",
        ["ip"] = "iproute2",
        ["lsattr"] = "e2fsprogs",
        ["mkfs.btrfs"] = "btrfs-progs",
        ["mkfs.ext4"] = "e2fsprogs",
        ["node"] = "nodejs",
        ["prlimit"] = "util-linux",
        ["redis-cli"] = "redis-tools",
        ["tc"] = "iproute2",
        ["tclsh"] = "tcl",
        ["umount"] = "mount",
    };

    /// <summary>The path of redis-server 8.8.</summary>
    public static string Redis8 => FromVariable("MAREKVS_TEST_REDIS8", "redis-server=8.8");

    /// <summary>The path of valkey-server 9.</summary>
    public static string Valkey9 => FromVariable("MAREKVS_TEST_VALKEY9", "valkey-server=9");

    /// <summary>The path of a Python that has RedisVL.</summary>
    public static string PythonWithRedisVL => FromVariable("MAREKVS_TEST_REDISVL", "redisvl");

    /// <summary>The path of helm.</summary>
    public static string Helm => FromVariable("MAREKVS_TEST_HELM", "kubernetes-helm");

    /// <summary>The path of weed, an S3 server.</summary>
    public static string SeaweedFs => FromVariable("MAREKVS_TEST_SEAWEEDFS", "seaweedfs");

    /// <summary>The path of the library that shifts the clock of a process.</summary>
    public static string FakeTimeLibrary => (Directory.Exists("/usr/lib") ? Directory.GetDirectories("/usr/lib") : [])
        .Select(directory => Path.Combine(directory, "faketime", "libfaketimeMT.so.1"))
        .FirstOrDefault(File.Exists) ?? throw Missing("libfaketime (Debian package faketime)");

    /// <summary>The path of a program.</summary>
    /// <param name="name">A name to look up in <c>PATH</c>, or an absolute path.</param>
    public static string Program(string name) => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
        .Select(directory => Path.Combine(directory, name))
        .Select(path => OperatingSystem.IsWindows() ? Path.ChangeExtension(path, "exe") : path)
        .FirstOrDefault(File.Exists) ??
        throw Missing($"{name} (Debian package {Packages.GetValueOrDefault(name, Path.GetFileName(name))})");

    /// <summary>Skips the test unless all of these programs are installed.</summary>
    public static void Require(params string[] programs) => Array.ForEach(programs, name => Program(name));

    /// <summary>The exception that skips a test. Never use it for something that the code under test did.</summary>
    /// <param name="prerequisite">The tool, privilege or kernel feature, and where to get it.</param>
    public static AssertInconclusiveException Missing(string prerequisite) => new($"Requires {prerequisite}");

    private static string FromVariable(string variable, string package) => Environment.GetEnvironmentVariable(variable) switch
    {
        null or "" => throw Missing($"the conda-forge package {package}, with the path of its program in {variable}"),
        string path when File.Exists(path) => Path.GetFullPath(path),
        string path => throw new FileNotFoundException($"{variable} is {path}, which does not exist"),
    };
}
