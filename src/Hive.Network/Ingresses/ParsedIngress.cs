using System.Text.RegularExpressions;
using Hive.Objects;

namespace Hive.Network.Ingresses;

/// <summary>
/// The annotations and patterns of one version of an Ingress. A table hands it on to the next one,
/// so that a change of a Service compiles no pattern.
/// </summary>
internal sealed class ParsedIngress
{
    private readonly Dictionary<string, Regex?> _patterns = new(StringComparer.Ordinal);

    private ParsedIngress(Ingress ingress, IngressOptions options) => (Ingress, Options) = (ingress, options);

    public Ingress Ingress { get; }

    public IngressOptions Options { get; }

    /// <summary>The Ingress was not parsed. All that begins like one of its paths is refused.</summary>
    public bool IsClosed { get; private init; }

    /// <summary>Parses the Ingresses of one namespace, oldest first, as far as the namespace's share goes.</summary>
    public static IEnumerable<ParsedIngress> OfNamespace(IEnumerable<Ingress> oldestFirst, Func<Ingress, ParsedIngress?> known)
    {
        HashSet<string> excess = IngressLimits.Excess(oldestFirst);
        return oldestFirst.Select(ingress => excess.Contains(ingress.Name)
            ? Closed(ingress, $"{IngressLimits.BeyondShare}. Remove some")
            : known(ingress) ?? Parse(ingress));
    }

    /// <summary>
    /// In nginx, one Ingress with patterns turns all paths of its host into patterns. Here, the
    /// types <c>Exact</c> and <c>Prefix</c> of other Ingresses keep their meaning.
    /// </summary>
    public Regex? PatternOf(HTTPIngressPath path, bool hostHasPatterns)
    {
        bool isPattern = Options.UsesPatterns || (hostHasPatterns && path.PathType is not (PathType.Exact or PathType.Prefix));
        if (!isPattern) return null;
        if (_patterns.TryGetValue(path.Path, out Regex? known)) return known;
        Regex? pattern = PathPattern.TryRead(path.Path);
        return _patterns[path.Path] = Options.UsesPatterns ? pattern ?? PathPattern.OfLiteralStart(path.Path) : pattern;
    }

    private static ParsedIngress Parse(Ingress ingress)
    {
        try
        {
            return new ParsedIngress(ingress, IngressAnnotations.Read(ingress));
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return Closed(ingress, $"Hive cannot read it ({failure.Message})");
        }
    }

    private static ParsedIngress Closed(Ingress ingress, string cause) =>
        new(ingress, IngressOptions.Plain with { Refusals = [cause] }) { IsClosed = true };
}
