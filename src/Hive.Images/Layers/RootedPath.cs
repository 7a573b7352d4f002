using System.Text;

namespace Hive.Images.Layers;

/// <summary>Paths as a container sees them: ".." and absolute links stop at its root.</summary>
public static class RootedPath
{
    private const int MostLinks = 40;

    /// <summary>Removes "." and ".." without looking at files. The result starts with a slash, or is empty for the root.</summary>
    public static string Clean(string path, int longest = ImageLimits.PathLength) => Walk(path, longest, readLink: null);

    /// <summary>
    /// Like <see cref="Clean"/>, and follows all links. The root and the result form a path without
    /// links, as long as no other process changes the tree. Parts that do not exist are kept.
    /// </summary>
    /// <exception cref="ImageException">The links form a loop, or the path is too deep.</exception>
    public static string Resolve(string root, string path, int longest = ImageLimits.PathLength) => Walk(path, longest, at =>
    {
        using var place = new ShortPath(root + at);
        return FileCalls.ReadLink(place.Text);
    });

    private static string Walk(string path, int longest, Func<string, string?>? readLink)
    {
        var left = new Stack<string>(Parts(path));
        var at = new StringBuilder();
        var parentLengths = new Stack<int>();
        int links = 0;
        while (left.TryPop(out string? part))
        {
            if (part == "..") at.Length = parentLengths.TryPop(out int length) ? length : 0;
            else if (readLink?.Invoke($"{at}/{part}") is not { } target)
            {
                parentLengths.Push(at.Length);
                at.Append('/').Append(part);
            }
            else
            {
                if (++links > MostLinks) throw new ImageException($"{path} leads through too many symbolic links");
                if (target.StartsWith('/'))
                {
                    at.Clear();
                    parentLengths.Clear();
                }
                foreach (string step in Parts(target)) left.Push(step);
            }
            if (at.Length > longest || parentLengths.Count > ImageLimits.PathDepth)
            {
                throw new ImageException("a path in the archive is too long");
            }
        }
        return at.ToString();
    }

    private static IEnumerable<string> Parts(string path) => path.Split('/').Where(part => part is not ("" or ".")).Reverse();
}
