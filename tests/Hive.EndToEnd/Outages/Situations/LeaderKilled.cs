using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class LeaderKilled() : Situation(
    "leader-killed", 10, "the leading queen is killed")
{
    public override Task RunAsync(Scene scene) => scene.Leader.SufferAsync(Trouble.QueenKilled, scene.LastAsync);
}
