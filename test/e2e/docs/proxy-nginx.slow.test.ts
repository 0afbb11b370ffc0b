// The reverse proxy recipe of the manual, with nginx.
import { nginx } from '../../support/reverse-proxies.ts';
import { describeProxyRecipe } from './proxy-recipe.ts';

describeProxyRecipe(nginx);
