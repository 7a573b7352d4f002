namespace Hive.TestKit.Racks;

/// <summary>Reads files of <c>/proc</c> and <c>/sys</c>.</summary>
public static class KernelFile
{
    /// <summary>Returns no lines if the file has gone with its process or device.</summary>
    public static string[] ReadLines(string file)
    {
        try
        {
            return File.ReadAllLines(file);
        }
        catch (IOException)
        {
            return [];
        }
    }
}
