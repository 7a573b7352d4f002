namespace Hive.Jepsen.Members;

/// <summary>The programs of a run.</summary>
/// <param name="UnderTest">The program under test.</param>
/// <param name="Older">An earlier release, for <see cref="MemberNeeds.OlderRelease"/>.</param>
/// <param name="Fault">The known bug to switch on, in a build that contains known bugs. Null for
/// none.</param>
public sealed record Programs(string UnderTest, string Older, string? Fault)
{
    /// <summary>The commit of the release that is the default for <see cref="Older"/>.</summary>
    public const string LastRelease = "75ec1ccf";

    /// <summary>The program with which the queens begin.</summary>
    public string First(MemberNeeds needs) => needs.HasFlag(MemberNeeds.OlderRelease) ? Older : UnderTest;

    /// <exception cref="MisuseException">The older release is needed and missing.</exception>
    public void Check(MemberNeeds needs)
    {
        if (!needs.HasFlag(MemberNeeds.OlderRelease) || File.Exists(Older)) return;
        throw new MisuseException(
            $"there is no older release {Older}: build it with \"tests/Hive.Releases/release {LastRelease}\" or name another with --older");
    }
}
