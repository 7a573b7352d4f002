using Hive.Releases;
using Hive.Releases.Samples;
using Hive.Releases.Upgrades;

const int Misuse = 2;
switch (args)
{
    case ["upgrade", .. var chosen] when chosen.All(UpgradeCommand.Scenes.ContainsKey):
        return await UpgradeCommand.RunAsync(chosen);
    case ["sample", var program, var name] when File.Exists(program) && Sample.IsFreeName(name):
        Console.WriteLine(await SampleMaker.MakeAsync(Path.GetFullPath(program), name));
        return 0;
    // ./test long builds the last release ahead of the tests, which have no network.
    case ["last"]:
        Console.WriteLine(await Programs.OfAsync(Programs.Last));
        return 0;
    default:
        await Console.Error.WriteLineAsync($"""
            usage: ./test upgrade [SCENE...]     SCENE: {string.Join(", ", UpgradeCommand.Scenes.Keys)}
                   ./test sample PROGRAM NAME    PROGRAM must exist. NAME has letters, digits and dashes, and is not taken:
                                                 {string.Join(", ", Sample.Names)}
            {TestRun.ProgramVariable} names a program to test in place of this build.
            """);
        return Misuse;
}
