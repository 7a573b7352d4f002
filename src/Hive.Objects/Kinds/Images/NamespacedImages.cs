namespace Hive.Objects;

/// <summary>Pushed images with the files of one namespace. They may hold keys, so a drone gives them to no pod of another one.</summary>
public static class NamespacedImages
{
    private const string Prefix = "localhost/hive-files/";

    public static string RepositoryOf(string space, string name) => $"{Prefix}{space}/{name}";

    public static bool IsForeign(string image, string space) =>
        image.StartsWith(Prefix, StringComparison.Ordinal) && !image.StartsWith($"{Prefix}{space}/", StringComparison.Ordinal);
}
