using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class NoMajority() : Situation(
    "no-majority", 20, "the queens of the two other machines are killed")
{
    public override Task RunAsync(Scene scene) => Rack.SufferAsync(scene.Others, Trouble.QueenKilled, scene.LastAsync);
}
