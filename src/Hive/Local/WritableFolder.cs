using Hive.Configuration;
using Hive.Context;

namespace Hive.Local;

/// <summary>Checks a folder before a command begins to write there.</summary>
internal static class WritableFolder
{
    public const string InClusterFile = "Change to a folder that you can write, or name one as \"data\" in the cluster file";
    public const string ByOption = "Name a folder that you can write with --data";

    /// <summary>Creates the folder if it is missing, and makes sure that this user can create files in it.</summary>
    /// <param name="remedy">A sentence that tells the user how to choose another folder.</param>
    /// <exception cref="UsageException">The folder cannot be written.</exception>
    public static void Ensure(string folder, string remedy)
    {
        try
        {
            Directory.CreateDirectory(folder);
            File.Create(Path.Combine(folder, $".probe-{Guid.NewGuid():n}"), bufferSize: 1, FileOptions.DeleteOnClose).Dispose();
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"cannot write to {Path.GetFullPath(folder)}: {FileRefusal.Reason(refused)}. {remedy}");
        }
    }
}
