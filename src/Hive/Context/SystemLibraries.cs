using System.Runtime.InteropServices;

namespace Hive.Context;

/// <summary>Checks the libraries that .NET opens while it runs. Without them, it ends the process with a stack trace.</summary>
internal static class SystemLibraries
{
    private static readonly string[] OpenSslVersions = ["3", "1.1"];

    /// <summary>The commands that use no cryptography.</summary>
    private static readonly string[] Independent = ["", "version", "completion", "complete"];

    /// <summary>One line that names the missing library and its package. Null if the command has all that it needs.</summary>
    public static string? FindMissing(string command)
    {
        if (Independent.Contains(command)) return null;
        string[] versions = Environment.GetEnvironmentVariable("DOTNET_OPENSSL_VERSION_OVERRIDE") is { Length: > 0 } chosen
            ? [chosen, .. OpenSslVersions]
            : OpenSslVersions;
        return versions.Any(version => NativeLibrary.TryLoad($"libssl.so.{version}", out _))
            ? null
            : "OpenSSL (libssl.so.3) is missing. Install the package libssl3 (Debian, Ubuntu) or openssl-libs (Fedora, RHEL)";
    }
}
