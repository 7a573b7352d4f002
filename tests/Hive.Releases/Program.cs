using Hive.Releases;
using Hive.Releases.Samples;
using Hive.Releases.Upgrades;

const int Misuse = 2;
const string Recovered = "--recovered";
switch (args)
{
    case ["upgrade", .. var chosen] when chosen.All(UpgradeCommand.Scenes.ContainsKey):
        return await UpgradeCommand.RunAsync(chosen);
    case ["sample", var program, var name, .. var rest] when File.Exists(program) && Sample.IsFreeName(name) && rest is [] or [Recovered]:
        Console.WriteLine(await SampleMaker.MakeAsync(Path.GetFullPath(program), name, isRecovered: rest is [Recovered]));
        return 0;
    default:
        await Console.Error.WriteLineAsync($"""
            usage: ./test suite upgrade [SCENE...]     SCENE: {string.Join(", ", UpgradeCommand.Scenes.Keys)}
                   ./test suite sample PROGRAM NAME    PROGRAM must exist. NAME has letters, digits and dashes, and is not taken:
                                                       {string.Join(", ", Sample.Names)}
                                                       With {Recovered} at the end, the cluster first goes through `hive recover`.
            {TestRun.ProgramVariable} names a program to test in place of this build.
            """);
        return Misuse;
}
