using Hive.Fuzz.Parsers;

namespace Hive.Fuzz;

/// <summary>
/// All parsers that read data from outside. A parser in this list is part of the test and of the
/// long run.
/// </summary>
public static class ParserList
{
    public static IReadOnlyList<Parser> All { get; } =
    [
        .. ObjectParsers.All,
        .. PatchParsers.All,
        .. TextParsers.All,
        .. WireParsers.All,
        .. LogParsers.All,
        .. ImageParsers.All,
        .. FileParsers.All,
        .. TimelineParsers.All,
    ];
}
