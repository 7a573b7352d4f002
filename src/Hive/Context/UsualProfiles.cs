using Hive.Configuration;
using Hive.Platform;

namespace Hive.Context;

/// <summary>Finds the client profile if the user names none.</summary>
internal static class UsualProfiles
{
    private const string Installed = InstalledPaths.StateFolder + "/client.json";

    private static readonly string[] OfFolder =
        [".hive/cluster/client.json", ".hive/dev/client.json", ".hive/demo/client.json", ".hive/larve/client.json"];

    public static string Home => Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);

    public static string[] Places => [.. OfFolder, Path.Combine(Home, ".hive/client.json"), Installed];

    /// <summary>
    /// Of several clusters in the current folder, takes the one that runs. A stopped one never leads
    /// to a cluster elsewhere, which may be in production. Returns null if there is no profile.
    /// </summary>
    public static string? Find()
    {
        string[] here = Array.FindAll(OfFolder, File.Exists);
        return (here.Length > 1 ? Array.Find(here, IsRunning) : null) ?? Array.Find(Places, File.Exists);
    }

    /// <summary>True if Hive is installed on this machine, and this user cannot enter its folder.</summary>
    public static bool NeedsRoot()
    {
        try
        {
            File.GetAttributes(Installed);
            return false;
        }
        catch (Exception failure) when (failure is UnauthorizedAccessException or IOException)
        {
            return failure is UnauthorizedAccessException;
        }
    }

    /// <summary>The clusters of a folder share their ports, so only the lock on a member's folder tells them apart.</summary>
    private static bool IsRunning(string profile) =>
        Directory.EnumerateDirectories(Path.GetDirectoryName(profile)!).Any(DirectoryLock.IsHeld);
}
